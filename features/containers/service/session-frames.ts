// The kinds of frames (base/typed-frames.ts) of a session between the owner of an application and its machine.
//
// The owner sends `input` and `inputEnd`. The machine sends `output` and `errorOutput`, and last `exit` with the exit
// code as one byte. Without that frame, the session has broken off.

export const kinds = { input: 0, inputEnd: 1, output: 2, errorOutput: 3, exit: 4 } as const
