// Reads the server name and the protocols (ALPN) from a TLS ClientHello (RFC 8446 §4.1.2) without answering it.
//
// A name that is not served here is rejected before any key is used or any state of the TLS library is created, so that
// ten thousand handshakes for unknown names cost no more than ten thousand connections. The TLS library validates the
// message afterwards; this parser only finds the two fields or gives up.

export type Hello =
  /** More bytes are needed. */
  | 'more'
  /** Not a ClientHello. */
  | 'other'
  | { readonly serverName: string | undefined; readonly protocols: readonly string[] }

const handshakeRecord = 22
const clientHello = 1
const serverNameExtension = 0
const protocolsExtension = 16
/** RFC 8446 §5.1 allows 2^14 in a record; with post-quantum keys and ECH real ones have about 2 KiB. */
export const helloBytesMax = 16 * 1024

/** `bytes`: everything that was received so far. */
export function readHello(bytes: Buffer): Hello {
  const message = handshakeBytes(bytes)
  if (message === 'more' || message === 'other') return message
  try {
    return fieldsOf(new Cursor(message))
  } catch (error) {
    if (error instanceof RangeError) return 'other'
    throw error
  }
}

/** The first handshake message, which may span several records. */
function handshakeBytes(bytes: Buffer): Buffer | 'more' | 'other' {
  const parts: Buffer[] = []
  let receivedBytes = 0
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] !== handshakeRecord || (bytes[at + 1] ?? 3) !== 3) return 'other'
    if (bytes.length - at < 5) return 'more'
    const length = bytes.readUInt16BE(at + 3)
    if (length === 0 || at + 5 + length > helloBytesMax) return 'other'
    const part = bytes.subarray(at + 5, at + 5 + length)
    parts.push(part)
    receivedBytes += part.length
    const message = parts.length === 1 ? part : Buffer.concat(parts)
    if (receivedBytes > 0 && message[0] !== clientHello) return 'other'
    if (receivedBytes >= 4) {
      const total = 4 + message.readUIntBE(1, 3)
      if (total > helloBytesMax) return 'other'
      if (receivedBytes >= total) return message.subarray(4, total)
    }
    at += 5 + length
  }
  return 'more'
}

/** Reads values in sequence. Throws RangeError beyond the end. */
class Cursor {
  readonly #bytes: Buffer
  #at = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get left(): number {
    return this.#bytes.length - this.#at
  }

  number(count: number): number {
    const value = this.#bytes.readUIntBE(this.#at, count)
    this.#at += count
    return value
  }

  take(count: number): Buffer {
    if (count > this.left) throw new RangeError('beyond the end')
    this.#at += count
    return this.#bytes.subarray(this.#at - count, this.#at)
  }

  /** A vector, which starts with its length (RFC 8446 §3.4). */
  vector(lengthBytes: number): Cursor {
    return new Cursor(this.take(this.number(lengthBytes)))
  }

  text(): string {
    return this.#bytes.toString('latin1', this.#at)
  }
}

function fieldsOf(hello: Cursor): Hello {
  hello.take(2 + 32) // version, random
  hello.vector(1) // session id
  hello.vector(2) // suites
  hello.vector(1) // compression
  let serverName: string | undefined
  const protocols: string[] = []
  if (hello.left === 0) return { serverName, protocols }
  const extensions = hello.vector(2)
  while (extensions.left > 0) {
    const type = extensions.number(2)
    const body = extensions.vector(2)
    if (type === serverNameExtension) serverName = nameOf(body)
    if (type === protocolsExtension) {
      const list = body.vector(2)
      while (list.left > 0) protocols.push(list.vector(1).text())
    }
  }
  return { serverName, protocols }
}

/** RFC 6066 §3 defines one type of name. Lower case, without a final dot. */
function nameOf(body: Cursor): string | undefined {
  const list = body.vector(2)
  if (list.left === 0) return undefined
  const kind = list.number(1)
  const name = list.vector(2).text()
  return kind === 0 ? name.toLowerCase().replace(/\.$/, '') : undefined
}

/** A fatal alert as an unencrypted record (RFC 8446 §6). */
export function alert(description: keyof typeof descriptions): Buffer {
  return Buffer.from([21, 3, 1, 0, 2, 2, descriptions[description]])
}

const descriptions = { decodeError: 50, internalError: 80, unrecognizedName: 112 } as const
