// Writes the replies to Redis clients (redis.io, "Redis serialization protocol specification"), versions 2 and 3.

/** A `status` is written as it is, and an `error` after a minus sign. */
export type Reply =
  | { readonly status: string }
  | { readonly error: string }
  | number
  | bigint
  | string
  | Uint8Array
  | null
  | readonly Reply[]
  /** Version 2 has no maps, and sends a flat list. */
  | { readonly pairs: readonly (readonly [Reply, Reply])[] }
  /** Version 2 sends one flat list instead of a list of pairs. */
  | { readonly rows: readonly (readonly [Reply, Reply])[] }

const crlf = Buffer.from('\r\n')
/** The length lines of short strings are made once. */
const lengths = Array.from({ length: 1024 }, (_, i) => Buffer.from(`$${i}\r\n`))

/** Adds the bytes of a reply to `parts`; `version` is 2 or 3. */
export function writeReply(reply: Reply, version: number, parts: Uint8Array[]): void {
  const line = (text: string): void => void parts.push(Buffer.from(`${text}\r\n`))
  if (reply === null) line(version === 3 ? '_' : '$-1')
  else if (typeof reply === 'number' || typeof reply === 'bigint') line(`:${reply}`)
  else if (typeof reply === 'string' || reply instanceof Uint8Array) {
    const bytes = typeof reply === 'string' ? Buffer.from(reply) : reply
    parts.push(lengths[bytes.length] ?? Buffer.from(`$${bytes.length}\r\n`), bytes, crlf)
  } else if ('status' in reply) line(`+${reply.status}`)
  else if ('error' in reply) line(`-${reply.error.replace(/[\r\n]+/g, ' ')}`)
  else if ('pairs' in reply) {
    line(version === 3 ? `%${reply.pairs.length}` : `*${2 * reply.pairs.length}`)
    for (const part of reply.pairs.flat()) writeReply(part, version, parts)
  } else if ('rows' in reply) writeReply(version === 3 ? reply.rows : reply.rows.flat(), version, parts)
  else {
    line(`*${reply.length}`)
    for (const part of reply) writeReply(part, version, parts)
  }
}

/** Encodes a reply in version 2. A list of strings is also the form of a command. */
export function bytesOf(reply: Reply): Buffer {
  const parts: Uint8Array[] = []
  writeReply(reply, 2, parts)
  return Buffer.concat(parts)
}
