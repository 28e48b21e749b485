// Keeps the cache over a restart.
//
//   format line | fingerprint (32) | entries: key length (2), key | message length (4), message | stored, ends (8, 8)
//   | security (1) | reason (2) | length of its text (1), text | source length (1), source
//
// The fingerprint covers root servers, trust anchors and forwarders: answers that others gave under other anchors would
// be wrong here. A file that does not match, or is damaged, is ignored, because a cache can always be filled again.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { realClock } from '../../../base/io/clock.ts'
import { unreadable, writeWhole } from '../../../base/io/file.ts'
import type { StoredEntry, ValidatedAnswers } from '../validated-answer-cache.ts'

const formatLine = Buffer.from('inxt resolver cache 1\n')
const securities = ['secure', 'insecure', 'bogus'] as const
/** The newest entries are saved, and the file stays below 100 MB. */
const entriesMax = 100_000
const chunkBytes = 64 * 1024
/** This holds a key and a message of the greatest length, with their texts. */
const entryBytesMax = 3 * 65_536

export function fingerprintOf(configuration: unknown): Uint8Array {
  return createHash('sha256').update(JSON.stringify(configuration)).digest()
}

/** Throws Fault `store/full` or `state/unwritten`. */
export async function saveCache(
  file: string,
  store: ValidatedAnswers,
  fingerprint: Uint8Array,
): Promise<void> {
  // Dates are saved by the system clock, because the steady one begins anew.
  const offset = Date.now() - realClock.now()
  function* parts(): Iterable<Uint8Array> {
    yield Buffer.concat([formatLine, fingerprint])
    let ignored = store.usage().entries - entriesMax
    let batch: Uint8Array[] = []
    for (const [key, entry] of store.list()) {
      if (ignored-- > 0 || entry.security === 'bogus') continue
      batch.push(encodeEntry(key, entry, offset))
      if (batch.length === 1000) {
        yield Buffer.concat(batch)
        batch = []
      }
    }
    yield Buffer.concat(batch)
  }
  await writeWhole(file, parts(), { file: 0o600, folder: 0o700 })
}

function encodeEntry(key: string, entry: StoredEntry, offset: number): Uint8Array {
  const { message, security, reason, source } = entry
  const text = Buffer.from(reason?.text ?? '').subarray(0, 255)
  const from = Buffer.from(source).subarray(0, 255)
  const bytes = Buffer.alloc(
    2 + key.length + 4 + message.length + 16 + 1 + 2 + 1 + text.length + 1 + from.length,
  )
  let at = bytes.writeUInt16BE(key.length, 0)
  at += bytes.write(key, at, 'latin1')
  at = bytes.writeUInt32BE(message.length, at)
  at += message.copy(bytes, at)
  at = bytes.writeDoubleBE(entry.storedAt + offset, at)
  at = bytes.writeDoubleBE(entry.endsAt + offset, at)
  at = bytes.writeUInt8(securities.indexOf(security), at)
  at = bytes.writeUInt16BE(reason?.code ?? 0xffff, at)
  at = bytes.writeUInt8(text.length, at)
  at += text.copy(bytes, at)
  at = bytes.writeUInt8(from.length, at)
  from.copy(bytes, at)
  return bytes
}

/** Returns the number of entries; 0 for a missing, foreign or damaged file. Fault `config/unreadable`. */
export async function loadCache(
  file: string,
  store: ValidatedAnswers,
  fingerprint: Uint8Array,
): Promise<number> {
  const head = Buffer.concat([formatLine, fingerprint])
  const offset = realClock.now() - Date.now()
  let count = 0
  let isKnown = false
  let rest: Buffer = Buffer.alloc(0)
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: chunkBytes })) {
      rest = Buffer.concat([rest, chunk as Buffer])
      if (!isKnown) {
        if (rest.length < head.length) continue
        if (!head.equals(rest.subarray(0, head.length))) return 0
        isKnown = true
        rest = rest.subarray(head.length)
      }
      for (let found = decodeEntry(rest, offset); found !== undefined; found = decodeEntry(rest, offset)) {
        store.restore(found.key, found.entry)
        rest = rest.subarray(found.bytes)
        count++
      }
      // A length is damaged.
      if (rest.length > entryBytesMax) break
    }
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw unreadable(file, cause)
  }
  return count
}

interface Decoded {
  readonly key: string
  readonly entry: StoredEntry
  readonly bytes: number
}

/** Returns undefined if the entry is not complete. */
function decodeEntry(bytes: Buffer, offset: number): Decoded | undefined {
  if (bytes.length < 2) return undefined
  const messageAt = 2 + bytes.readUInt16BE(0) + 4
  if (bytes.length < messageAt) return undefined
  const messageEnd = messageAt + bytes.readUInt32BE(messageAt - 4)
  const textAt = messageEnd + 20
  const textEnd = textAt + (bytes[textAt - 1] ?? 0)
  const end = textEnd + 1 + (bytes[textEnd] ?? 0)
  if (bytes.length < textEnd + 1 || bytes.length < end) return undefined
  const code = bytes.readUInt16BE(messageEnd + 17)
  const reason = { code, text: bytes.toString('utf8', textAt, textEnd) }
  const entry = {
    message: bytes.subarray(messageAt, messageEnd),
    storedAt: bytes.readDoubleBE(messageEnd) + offset,
    endsAt: bytes.readDoubleBE(messageEnd + 8) + offset,
    security: securities[bytes[messageEnd + 16]!] ?? 'insecure',
    reason: code === 0xffff ? undefined : reason,
    source: bytes.toString('utf8', textEnd + 1, end),
  }
  return { key: bytes.toString('latin1', 2, messageAt - 4), entry, bytes: end }
}
