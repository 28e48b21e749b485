// A parsed list as bytes, from which a restart takes it without parsing (docs/design/local-resolver.md):
//   CRC-32 of the rest, length of the head       4 bytes each
//   head: key, counts, and the rarer rules       in V8's serialisation format, padded to a multiple of 4 bytes
//   the two arrays of the `NameTable`            in the byte order of the machine

import { deserialize, serialize } from 'node:v8'
import { crc32 } from 'node:zlib'
import type { Work } from '../../base/work-in-steps.ts'
import type { BlockedNames } from './blocked-names.ts'
import { NameTable, type PackedNames } from './name-table.ts'
import type { ListCounts } from './parse-block-lists.ts'

/**
 * The layout, and the release that last changed the meaning of a line. Change it only with one of these, because DNS
 * waits at the next start until every large list is compiled again.
 */
export const compiledFormat = '2 0.11.0'

export interface CompiledList {
  readonly counts: ListCounts
  readonly rules: Omit<BlockedNames, 'source' | 'matcher'>
  /** For each piece of the text, the number of the line in which it begins. */
  readonly firstLines: readonly number[]
}

interface Head extends Omit<CompiledList, 'rules'> {
  readonly key: string
  readonly rules: Omit<CompiledList['rules'], 'names'>
  readonly table: Omit<PackedNames, 'starts' | 'entries'>
  readonly startCount: number
}

const prefixBytes = 8
/** A quarter of a millisecond on a Raspberry Pi. */
const checkedBytesPerStep = 256 * 1024

const paddingOf = (bytes: number): number => (4 - (bytes % 4)) % 4
const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength)

/** `key` identifies the text and the compiler. Returns parts, because joining them would double the memory. */
export function encodeList({ counts, rules: all, firstLines }: CompiledList, key: string): Uint8Array[] {
  const { starts, entries, ...table } = all.names.packed()
  const { patterns, expressions, hosts, rewrites, rewritesBelow, cancelled } = all
  const rules = { patterns, expressions, hosts, rewrites, rewritesBelow, cancelled }
  const head = serialize({ key, counts, rules, firstLines, table, startCount: starts.length } satisfies Head)
  const length = bytesOf(Uint32Array.of(head.length))
  const parts = [length, head, new Uint8Array(paddingOf(head.length)), bytesOf(starts), bytesOf(entries)]
  const filled = parts.filter(part => part.length > 0)
  return [bytesOf(Uint32Array.of(filled.reduce((sum, part) => crc32(part, sum), 0))), ...filled]
}

/** The head begins with the key as plain text, so this many bytes of a list contain it. */
export const keyBytesMax = 512

/** Returns undefined if the bytes are damaged, or belong to another key. The result uses `buffer` without a copy. */
export function* decodeList(buffer: ArrayBuffer, key: string): Work<CompiledList | undefined> {
  const bytes = new Uint8Array(buffer)
  if (bytes.length <= prefixBytes) return undefined
  const [checksum, headBytes = 0] = new Uint32Array(buffer, 0, 2)
  let sum = 0
  for (let at = 4; at < bytes.length; at += checkedBytesPerStep) {
    sum = crc32(bytes.subarray(at, at + checkedBytesPerStep), sum)
    yield
  }
  const head = sum === checksum ? headIn(bytes.subarray(prefixBytes, prefixBytes + headBytes)) : undefined
  if (head?.key !== key) return undefined
  const starts = new Uint32Array(buffer, prefixBytes + headBytes + paddingOf(headBytes), head.startCount)
  const entries = new Uint16Array(buffer, starts.byteOffset + starts.byteLength, starts.at(-1))
  const { counts, rules, firstLines, table } = head
  return { counts, firstLines, rules: { ...rules, names: NameTable.from({ ...table, starts, entries }) } }
}

function headIn(bytes: Uint8Array): Head | undefined {
  try {
    return deserialize(bytes)
  } catch {
    // A later version of Node.js has written it.
    return undefined
  }
}
