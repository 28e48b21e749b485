// A JSON object whose last field is the CRC-32 of the text before it. A text without that field is read too: a list
// has no fields, and neither the blocks of a chain nor the files in a backup can be rewritten.

import { crc32 } from 'node:zlib'
import { Fault } from './fault.ts'

const field = /^,"crc32":"(.{8})"\}$/s
const fieldLength = ',"crc32":"00000000"}'.length

export const checksumText = (sum: number): string => sum.toString(16).padStart(8, '0')

/** Leaves a text unchanged unless it is an object with fields. */
export function withChecksum(json: string): string {
  const object = json.trimEnd()
  if (!/^\{\s*"/.test(object)) return json
  const start = object.slice(0, -1)
  return `${start},"crc32":"${checksumText(crc32(start))}"}${json.slice(object.length)}`
}

/** Returns the value without its checksum. Fault state/broken. */
export function parseChecksummed(json: string): unknown {
  const text = json.trimEnd()
  const start = text.slice(0, -fieldLength)
  const sum = field.exec(text.slice(-fieldLength))?.[1]
  if (sum !== undefined && sum !== checksumText(crc32(start)))
    throw new Fault('state/broken', 'its checksum is wrong')
  try {
    return JSON.parse(sum === undefined ? text : `${start}}`)
  } catch (cause) {
    throw new Fault('state/broken', text === '' ? 'it is empty' : 'it is not valid JSON', { cause })
  }
}
