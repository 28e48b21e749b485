// Hands what a socket reads to its 'data' listeners without the stream's buffer.
//
// After each chunk, a readable stream schedules a tick to ask for more. A socket reads on without being asked, and the
// tick costs a twentieth of a small request. A paused socket buffers as usual.

import type { Socket } from 'node:net'
import { Readable } from 'node:stream'

export function readDirectly(socket: Socket): void {
  socket.push = pushOrEmit
}

function pushOrEmit(this: Socket, bytes: Buffer | null): boolean {
  if (bytes === null || this.readableFlowing !== true || this.readableLength > 0)
    return Readable.prototype.push.call(this, bytes)
  this.emit('data', bytes)
  return true
}
