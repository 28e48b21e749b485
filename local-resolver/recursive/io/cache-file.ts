// Keeps the cache over a restart.
//
//   format line | fingerprint (32) | for each answer: key length (2), key, entry of validated-answer-cache.ts
//
// The fingerprint covers root servers, trust anchors and forwarders: answers that others gave under other anchors would
// be wrong here. A file that does not match, or is damaged, is ignored, because a cache can always be filled again.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { realClock } from '../../../base/io/clock.ts'
import { unreadable, writeWhole } from '../../../base/io/file.ts'
import { octets16 } from '../../../resolver/wire/writer.ts'
import { entryBytes, type ValidatedAnswers } from '../validated-answer-cache.ts'

const formatLine = Buffer.from('inxt resolver cache 1\n')
/** Keeps the file below 100 MB. The newest entries are saved. */
const entriesMax = 100_000
const chunkBytes = 64 * 1024
/** Room for a key and a message of maximum length, with their texts. */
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
  // Times are saved as system time, because the monotonic clock resets on restart.
  const offset = Date.now() - realClock.now()
  function* parts(): Iterable<Uint8Array> {
    yield Buffer.concat([formatLine, fingerprint])
    let ignored = store.usage().entries - entriesMax
    let batch: Uint8Array[] = []
    for (const [key, entry] of store.list(offset)) {
      if (ignored-- > 0) continue
      batch.push(octets16(key.length), Buffer.from(key, 'latin1'), entry)
      if (batch.length >= 3000) {
        yield Buffer.concat(batch)
        batch = []
      }
    }
    yield Buffer.concat(batch)
  }
  await writeWhole(file, parts(), { file: 0o600, folder: 0o700 })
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
      while (rest.length >= 2) {
        const entryAt = 2 + rest.readUInt16BE(0)
        const end = entryAt + entryBytes(rest.subarray(entryAt))
        if (end > rest.length) break
        store.restore(rest.toString('latin1', 2, entryAt), rest.subarray(entryAt, end), offset)
        rest = rest.subarray(end)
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
