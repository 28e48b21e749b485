// The operator's map of clients to edges, which takes precedence over learned locations.
//
//   # clients           edges that share them, with weights where the shares differ
//   192.0.2.0/24     =  203.0.113.1*3 203.0.113.2
//   2001:db8::/32    =  203.0.113.1
//   0.0.0.0/0        =  203.0.113.9          everybody else
//
// The longest prefix applies. Edges that do not serve are skipped; if a line has no other edge, the map has no effect
// for its clients. A map with errors is rejected as a whole, and all errors are reported at once.

import { Fault } from '../../base/fault.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { parsePrefix, prefixText } from './client-subnet.ts'
import { PrefixMap } from './prefix-map.ts'

export interface MappedEdge {
  /** As formatted by `addressText`. */
  readonly address: string
  readonly weight: number
}

export const linesMax = 100_000
const edgesPerLineMax = 64
const weightMax = 1000
const errorsMax = 20

/** Throws Fault `config/invalid` with a line `<file>:<line>: <error>` for each error. */
export function parseClientMap(text: string, file: string): PrefixMap<readonly MappedEdge[]> {
  const map = new PrefixMap<readonly MappedEdge[]>()
  const lineOf = new Map<string, number>()
  const errors: string[] = []
  const lines = text.split(/\r\n?|\n/, linesMax + 1)
  if (lines.length > linesMax) throw new Fault('config/invalid', `${file}: more than ${linesMax} lines`)
  lines.forEach((line, i) => {
    const entry = entryOf(line.replace(/#.*/s, '').trim())
    if (entry === undefined) return
    const before = typeof entry === 'string' ? undefined : lineOf.get(prefixText(entry.prefix))
    const error = typeof entry === 'string' ? entry : before && `the prefix is already on line ${before}`
    if (error !== undefined) errors.push(`${file}:${i + 1}: ${error}`)
    if (typeof entry === 'string') return
    lineOf.set(prefixText(entry.prefix), i + 1)
    map.set(entry.prefix, entry.edges)
  })
  if (errors.length === 0) return map
  const more = errors.length > errorsMax ? [`and ${errors.length - errorsMax} more`] : []
  throw new Fault('config/invalid', [...errors.slice(0, errorsMax), ...more].join('\n'))
}

/** Returns undefined for an empty line, and a message for an error. */
function entryOf(line: string) {
  if (line === '') return undefined
  const [prefixWord = '', edgeWords, ...rest] = line.split('=').map(part => part.trim())
  if (edgeWords === undefined || rest.length > 0) return 'expected a prefix, an equals sign and edges'
  const prefix = parsePrefix(prefixWord)
  if (prefix === undefined)
    return `"${shortened(prefixWord)}" is not a valid prefix, or has bits set beyond its length`
  const words = edgeWords.split(/\s+/).filter(Boolean)
  if (words.length === 0 || words.length > edgesPerLineMax) return `expected 1 to ${edgesPerLineMax} edges`
  const edges: MappedEdge[] = []
  for (const word of words) {
    const edge = edgeOf(word)
    if (edge === undefined)
      return `"${shortened(word)}" is not an address with an optional weight of 1 to ${weightMax}`
    if (edges.some(({ address }) => address === edge.address)) return `${edge.address} is listed twice`
    edges.push(edge)
  }
  return { prefix, edges }
}

function edgeOf(word: string): MappedEdge | undefined {
  const [, spelled = '', factor = '1'] = /^([0-9a-fA-F.:]{2,45})(?:\*(\d{1,4}))?$/.exec(word) ?? []
  const octets = parseIpv4(spelled) ?? parseIpv6(spelled)
  const weight = Number(factor)
  return octets && weight >= 1 && weight <= weightMax ? { address: addressText(octets), weight } : undefined
}

/** Cuts foreign text to fit a line. */
function shortened(text: string): string {
  return text.length > 60 ? `${text.slice(0, 60)}…` : text
}
