// Reads and writes files of SQL in parts. An export can be longer than the longest string of JavaScript.

import { createReadStream } from 'node:fs'
import { fileDecoder, fileText } from '../../../../base/bytes.ts'
import { Fault } from '../../../../base/fault.ts'
import { unreadable, writeWhole } from '../../../../base/io/file.ts'
import { csvNote, looksLikeCsv } from '../../../../base/text/csv.ts'
import { scriptPartBytes } from '../../api/database-limits.ts'

/** Faults: config/unreadable, input/invalid. */
export async function* readSql(file: string): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: scriptPartBytes })) {
      if (decoder === undefined) refuseTable(fileText(chunk), file)
      decoder ??= fileDecoder(chunk, { fatal: true })
      yield decoder.decode(chunk, { stream: true })
    }
    yield decoder?.decode() ?? ''
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    if (Object(cause).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw unreadable(file, cause)
    throw new Fault('input/invalid', `${file} is not UTF-8 SQL text`, {
      meaning: 'It has another encoding, is cut short, or is not text.',
      hint: 'Save a dump as UTF-8. Convert a database file first: sqlite3 FILE .dump > export.sql',
    })
  }
}

function refuseTable(start: string, file: string): void {
  if (!looksLikeCsv(start) || /^\s*(BEGIN|CREATE|DELETE|DROP|INSERT|PRAGMA|SELECT|UPDATE)\b/im.test(start))
    return
  throw new Fault('input/invalid', `${file} is not SQL: ${csvNote}`, {
    hint: 'Convert it first: sqlite3 :memory: ".import --csv FILE TABLE" .dump > export.sql',
  })
}

/** Returns the size of the file. If `parts` throws, an existing file stays as it is. */
export async function writeSql(file: string, parts: AsyncIterable<string>): Promise<number> {
  let bytes = 0
  async function* encoded(): AsyncGenerator<Uint8Array> {
    // A part may end between the two halves of a surrogate pair.
    let half = ''
    for await (const part of parts) {
      const text = half + part
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : ''
      const chunk = Buffer.from(text.slice(0, text.length - half.length))
      bytes += chunk.length
      yield chunk
    }
  }
  await writeWhole(file, encoded(), { file: 0o600 })
  return bytes
}
