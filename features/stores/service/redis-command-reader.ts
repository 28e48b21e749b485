// Reads the commands of a Redis client from chunks of any size (redis.io, "Redis serialization protocol
// specification"). Each byte is looked at once, and a limit is enforced from the announced lengths, before the bytes
// arrive.

export interface CommandLimits {
  readonly argumentsMax: number
  readonly argumentBytesMax: number
  /** Limit on the total size of one command's arguments. */
  readonly commandBytesMax: number
  /** Whether arguments may be views of the chunks, because the caller does not keep them. */
  readonly isTransient?: boolean
  /** Takes memory for an argument. Returns false if there is none. */
  reserve(bytes: number): boolean
}

/** `bytes` is what the command has reserved. After an error, the connection cannot be read further. */
export type ReadCommand =
  { readonly args: readonly Buffer[]; readonly bytes: number } | { readonly error: string }

const lineBytesMax = 64 * 1024
/** Memory overhead per argument. */
const argumentOverheadBytes = 100
const numberDigitsMax = 10
const [lineFeed, carriageReturn, asterisk, dollar, minus] = [0x0a, 0x0d, 0x2a, 0x24, 0x2d]
const empty = Buffer.alloc(0)

export class CommandReader {
  /** Input, unread from `#start` to `#end`. The first `#searched` unread bytes contain no line feed. */
  #buffer: Buffer = empty
  #start = 0
  #end = 0
  #searched = 0
  /** Arguments of the current command so far. The fields below track how many remain, and the next one's length. */
  #args: Buffer[] = []
  #bytes = 0
  #missing = 0
  #length: number | undefined

  push(chunk: Buffer): void {
    const unread = this.#end - this.#start
    if (unread === 0) {
      this.#use(chunk, chunk.length)
      return
    }
    if (this.#end + chunk.length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(2 * unread + chunk.length)
      this.#buffer.copy(larger, 0, this.#start, this.#end)
      this.#use(larger, unread)
    }
    this.#end += chunk.copy(this.#buffer, this.#end)
  }

  /** Returns undefined until the next command is complete. */
  next(limits: CommandLimits): ReadCommand | undefined {
    if (this.#missing === 0) {
      if (this.#start === this.#end) {
        this.#use(empty, 0)
        return undefined
      }
      if (this.#buffer[this.#start] !== asterisk) return this.#readInline(limits)
      const end = this.#lineEnd()
      if (end < 0) return this.#unlessTooLong('too big mbulk count string')
      const count = this.#takeNumber(end)
      if (count === undefined || count > limits.argumentsMax) return { error: 'invalid multibulk length' }
      this.#missing = Math.max(0, count)
    }
    for (; this.#missing > 0; this.#missing--) {
      const refusal = this.#length === undefined ? this.#readLength(limits) : undefined
      const length = this.#length
      if (length === undefined) return refusal
      if (this.#end - this.#start < length + 2) return undefined
      const arg = this.#buffer.subarray(this.#start, this.#start + length)
      // The copy keeps a stored value from retaining the whole buffer.
      this.#args.push(limits.isTransient ? arg : Buffer.from(arg))
      this.#start += length + 2
      this.#length = undefined
    }
    const command = { args: this.#args, bytes: this.#bytes }
    this.#args = []
    this.#bytes = 0
    return command
  }

  /** Returns the bytes after the last whole command. Call only after `next` has returned one. */
  rest(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end)
  }

  /** Sets `#length` if the line is complete and valid. */
  #readLength(limits: CommandLimits): ReadCommand | undefined {
    const end = this.#lineEnd()
    if (end < 0) return this.#unlessTooLong('too big bulk count string')
    const first = this.#buffer[this.#start]!
    if (first !== dollar) return { error: `expected '$', got '${String.fromCharCode(first).trim()}'` }
    const length = this.#takeNumber(end)
    if (length === undefined || length < 0 || length > limits.argumentBytesMax)
      return { error: 'invalid bulk length' }
    const number = this.#args.length
    if (this.#bytes - number * argumentOverheadBytes + length > limits.commandBytesMax)
      return { error: `argument ${number} makes the command larger than ${limits.commandBytesMax} bytes` }
    if (!limits.reserve(length + argumentOverheadBytes))
      return { error: `no memory for argument ${number}: too many large commands are in progress` }
    this.#bytes += length + argumentOverheadBytes
    this.#length = length
    return undefined
  }

  /** Reads an inline command: a plain line of words. */
  #readInline(limits: CommandLimits): ReadCommand | undefined {
    const end = this.#lineEnd()
    if (end < 0) return this.#unlessTooLong('too big inline request')
    const texts = this.#buffer.toString('latin1', this.#start, end).match(/\S+/g) ?? []
    const bytes = end - this.#start + texts.length * argumentOverheadBytes
    if (texts.length > limits.argumentsMax || !limits.reserve(bytes))
      return { error: 'too big inline request' }
    this.#start = end + 1
    return { args: texts.map(text => Buffer.from(text, 'latin1')), bytes }
  }

  /** Returns the position of the next line feed, or -1. */
  #lineEnd(): number {
    for (let i = this.#start + this.#searched; i < this.#end; i++) {
      if (this.#buffer[i] !== lineFeed) continue
      this.#searched = 0
      return i
    }
    this.#searched = this.#end - this.#start
    return -1
  }

  #unlessTooLong(error: string): ReadCommand | undefined {
    return this.#end - this.#start > lineBytesMax ? { error } : undefined
  }

  /** Consumes a line such as `$12`, and returns its number. */
  #takeNumber(lineFeedAt: number): number | undefined {
    const bytes = this.#buffer
    const end = bytes[lineFeedAt - 1] === carriageReturn ? lineFeedAt - 1 : lineFeedAt
    const isNegative = bytes[this.#start + 1] === minus
    const first = this.#start + (isNegative ? 2 : 1)
    this.#start = lineFeedAt + 1
    if (end <= first || end - first > numberDigitsMax) return undefined
    let value = 0
    for (let i = first; i < end; i++) {
      const digit = bytes[i]! - 0x30
      if (digit < 0 || digit > 9) return undefined
      value = 10 * value + digit
    }
    return isNegative ? -value : value
  }

  #use(buffer: Buffer, end: number): void {
    this.#buffer = buffer
    this.#start = 0
    this.#end = end
  }
}
