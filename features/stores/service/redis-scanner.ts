// Finds where the commands or the replies of a Redis connection end, without copying or checking them (redis.io, "Redis
// serialization protocol specification", versions 2 and 3). The engine refuses malformed commands.

const [lineFeed, carriageReturn, asterisk, minus, zero] = [0x0a, 0x0d, 0x2a, 0x2d, 0x30]

export class RedisScanner {
  readonly #isForCommands: boolean
  /** Values still expected in the current message. */
  #lines = 0
  /** Remaining bytes of the current string. */
  #skipped = 0
  #isFirstLine = true
  #isEmpty = false
  /** First byte of the current line, or 0 before it. `#number` is the number in that line. */
  #first = 0
  #number = 0

  constructor(kind: 'commands' | 'replies') {
    this.#isForCommands = kind === 'commands'
  }

  get isBetweenMessages(): boolean {
    return this.#lines === 0 && this.#skipped === 0
  }

  /** Returns the offset after the message that contains the byte `at`, or -1 if it continues in the next chunk. */
  end(chunk: Uint8Array, at: number): number {
    if (this.isBetweenMessages) {
      this.#lines = 1
      this.#isFirstLine = true
    }
    at += this.#skipped
    while (this.#lines > 0 && at < chunk.length) {
      const byte = chunk[at++]!
      if (byte === carriageReturn) continue
      if (byte === lineFeed) at += this.#endLine()
      else if (this.#first === 0) this.#first = byte || 1
      else if (byte === minus) this.#number = Number.NaN
      else this.#number = 10 * this.#number + Math.max(0, byte - zero)
    }
    this.#skipped = Math.max(0, at - chunk.length)
    return this.isBetweenMessages ? at : -1
  }

  /** Returns the number of messages that end in the chunk. Empty lines do not count. */
  count(chunk: Uint8Array): number {
    let count = 0
    for (let at = 0; at < chunk.length && (at = this.end(chunk, at)) >= 0;) if (!this.#isEmpty) count++
    return count
  }

  /** Returns the number of bytes that belong to the line's value and follow it. */
  #endLine(): number {
    const [first, number, isFirstLine] = [this.#first, this.#number, this.#isFirstLine]
    this.#first = this.#number = 0
    this.#isFirstLine = false
    this.#isEmpty = isFirstLine && first === 0
    this.#lines--
    if (Number.isNaN(number)) return 0
    // A command is an array of strings, or a line of words that may begin with any character.
    if (this.#isForCommands && isFirstLine && first !== asterisk) return 0
    switch (String.fromCharCode(first)) {
      case '$':
      case '=':
      case '!':
        return number + 2
      case '*':
      case '~':
      case '>':
        this.#lines += number
        break
      case '%':
        this.#lines += 2 * number
        break
      case '|':
        // Attributes stand before the value that they describe.
        this.#lines += 2 * number + 1
    }
    return 0
  }
}
