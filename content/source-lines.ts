// Tells which line of the author's files a position in bundled code comes from, so that stack traces can name it.
//
// The table is the last line of its module, and so is as private as the code. Its records have a fixed width, because
// an edge must find one without parsing a source map:
//
//   //# sourceLines=NAMES RECORDS NAMES_LENGTH RECORD_COUNT     without spaces; the numbers are in base 36
//   a record: line and column in the bundle, position in NAMES, line in that file

import { firstIndex } from '../base/binary-search.ts'
import { concatBytes, fromUtf8, utf8 } from '../base/bytes.ts'

export interface SourceMap {
  readonly sources: readonly string[]
  readonly mappings: string
}

const start = '\n//# sourceLines='
const width = 5
const recordWidth = 4 * width
const namesLengthMax = 256 * 1024
/** Size limit of code at an edge, which a line table must not push a bundle over. */
const bytesMax = 32 * 1024 * 1024
const base64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
const field = (value: number): string => value.toString(36).padStart(width, '0')

/** The sources of the maps are the names that stack traces will show. Lines of packages are left out. */
export function withSourceLines(
  modules: ReadonlyMap<string, Uint8Array>,
  maps: ReadonlyMap<string, SourceMap>,
): Map<string, Uint8Array> {
  const result = new Map(modules)
  let bytes = [...modules.values()].reduce((sum, { length }) => sum + length, 0)
  for (const [path, map] of maps) {
    const table = bytes < bytesMax && modules.has(path) ? tableOf(map) : ''
    if (table === '' || bytes + table.length > bytesMax) continue
    bytes += table.length
    result.set(path, concatBytes([modules.get(path)!, utf8(table)]))
  }
  return result
}

function tableOf({ sources, mappings }: SourceMap): string {
  const names = sources.map(name => name.replace(/^.*node_modules\//, 'node_modules/'))
  const records: string[] = []
  let last = ''
  for (const [line, column, source, sourceLine] of segmentsOf(mappings)) {
    const origin = field(source) + field(names[source]?.startsWith('node_modules/') ? 0 : sourceLine + 1)
    if (origin !== last) records.push(field(line + 1) + field(column + 1) + origin)
    last = origin
  }
  const list = names.map(name => encodeURIComponent(name.toWellFormed())).join()
  if (records.length === 0 || list.length > namesLengthMax) return ''
  return start + list + records.join('') + field(list.length) + field(records.length)
}

/** Decodes the mappings of ECMA-426. All numbers count from 0. */
function* segmentsOf(mappings: string): Generator<readonly [number, number, number, number]> {
  let source = 0
  let sourceLine = 0
  for (const [line, segments] of mappings.split(';').entries()) {
    let column = 0
    for (const segment of segments.split(',')) {
      const numbers: number[] = []
      let value = 0
      let shift = 0
      for (const letter of segment) {
        const digit = base64.indexOf(letter)
        value |= (digit & 31) << shift
        shift += 5
        if (digit & 32) continue
        numbers.push(value & 1 ? -(value >>> 1) : value >>> 1)
        value = shift = 0
      }
      column += numbers[0] ?? 0
      if (numbers.length < 4) continue
      source += numbers[1]!
      sourceLine += numbers[2]!
      yield [line, column, source, sourceLine]
    }
  }
}

type Lookup = (line: number, column: number) => string | undefined

/** Returns a function that replaces the positions in a stack trace. Those without a table stay as they are. */
export function stackTranslator(modules: ReadonlyMap<string, Uint8Array>): (text: string) => string {
  const lookups = new Map<string, Lookup | undefined>()
  return text =>
    text.replace(/(?<=[ (])([^\s()]{1,300}):(\d{1,8}):(\d{1,8})/g, (position, path, line, column) => {
      const module = modules.get(path)
      if (module !== undefined && !lookups.has(path)) lookups.set(path, lookupIn(module))
      return lookups.get(path)?.(Number(line), Number(column)) ?? position
    })
}

function lookupIn(module: Uint8Array): Lookup | undefined {
  const text = (at: number, length: number): string => fromUtf8(module.subarray(at, at + length)) ?? ''
  const number = (at: number): number => Number.parseInt(text(at, width), 36)
  const end = module.length - 2 * width
  const namesLength = number(end)
  const count = number(end + width)
  const first = end - count * recordWidth
  const at = first - namesLength - start.length
  if (!(at >= 0 && count > 0 && namesLength <= namesLengthMax) || text(at, start.length) !== start)
    return undefined
  const names = text(first - namesLength, namesLength).split(',')
  return (line, column) => {
    const wanted = field(line) + field(column)
    const after = firstIndex(count, i => text(first + i * recordWidth, 2 * width) > wanted)
    const record = first + (after - 1) * recordWidth
    const name = after === 0 ? undefined : names[number(record + 2 * width)]
    if (name === undefined) return undefined
    const sourceLine = number(record + 3 * width)
    return unescaped(name.slice(0, 300)) + (sourceLine > 0 ? `:${sourceLine}` : '')
  }
}

/** The sources of a map are URLs, although some tools write plain paths. */
export function unescaped(name: string): string {
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}
