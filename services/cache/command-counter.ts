// Counts the commands that a Redis client sends, without copying or checking them. The engine refuses malformed ones.

const [lineFeed, carriageReturn, asterisk, minus, zero] = [0x0a, 0x0d, 0x2a, 0x2d, 0x30]

export class CommandCounter {
  /** The present command has this many more arguments. */
  #arguments = 0
  /** This many bytes of an argument are still to come. */
  #skipped = 0
  /** These describe the present line: its first byte, or 0 before it, and the number in it. */
  #first = 0
  #number = 0

  /** Returns the number of commands that begin in the chunk. */
  count(chunk: Uint8Array): number {
    let commands = 0
    let at = this.#skipped
    while (at < chunk.length) {
      const byte = chunk[at++]!
      if (byte === carriageReturn) continue
      if (byte !== lineFeed) {
        if (this.#first === 0) this.#first = byte || 1
        else if (byte === minus) this.#number = Number.NaN
        else this.#number = 10 * this.#number + Math.max(0, byte - zero)
        continue
      }
      if (this.#arguments > 0) {
        this.#arguments--
        at += (this.#number || 0) + 2
      } else if (this.#first !== 0) {
        commands++
        if (this.#first === asterisk) this.#arguments = this.#number || 0
      }
      this.#first = this.#number = 0
    }
    this.#skipped = at - chunk.length
    return commands
  }
}
