// Reads and writes files of SQL in parts. An export can be longer than the longest string of JavaScript.

import { createReadStream } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { unreadable, writeWhole } from '../../../base/io/file.ts'
import { scriptPartBytes } from '../../../services/key-value/api/database-limits.ts'

/** Faults: config/unreadable, input/invalid. */
export async function* readSql(file: string): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: scriptPartBytes }))
      yield decoder.decode(chunk, { stream: true })
    yield decoder.decode()
  } catch (cause) {
    if (Object(cause).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw unreadable(file, cause)
    throw new Fault('input/invalid', `${file} is not UTF-8 SQL text`, {
      hint: 'Convert a database file first: sqlite3 FILE .dump > export.sql',
    })
  }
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
