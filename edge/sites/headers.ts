// Parser for a site's `_headers`: paths, each followed by header fields to set or remove.
//
// As with Netlify and Cloudflare Pages, all matching blocks apply in order. Values that one block gives a field are
// joined by a comma; a later block replaces the value of an earlier one, as with Netlify. With `joinLine`, the
// values of all blocks are joined, as at Cloudflare. `! Name` removes a field.
// Fields that belong to the connection, the version or the route are reserved for the edge and skipped. Cookies are
// skipped too, because every visitor would get the same one.

import type { Field } from '../semantics/message.ts'
import {
  type Captures,
  createMatcher,
  isStatic,
  matchPattern,
  parseSource,
  type Requested,
  type Skipped,
  type Source,
  samplePath,
} from './path-pattern.ts'
import type { LineError } from './redirects.ts'
import { linesOf } from './redirects.ts'
import { defaultUrlStyle, parseUrlStyle, type UrlStyle } from './url-style.ts'

interface Block extends Source {
  readonly line: number
  readonly changes: readonly Change[]
  readonly style: Partial<UrlStyle>
}

/** Undefined removes the field. */
interface Change {
  readonly name: string
  readonly value: string | undefined
}

export interface FieldChanges {
  readonly set: readonly Field[]
  /** Lower-case names that are removed from the edge's fields; includes those of `set`. */
  readonly without: ReadonlySet<string>
}

export interface Headers {
  readonly blocks: number
  /** Whether a block depends on the domain or scheme of the request. */
  readonly isByDomain: boolean
  /** Fields that several blocks set for the same path, where Netlify and Cloudflare Pages differ. */
  overlaps(): readonly LineError[]
  /** Undefined if no block matches the path. */
  find(requested: Requested): FieldChanges | undefined
  readonly setsTrailingSlash: boolean
  /** Returns the style of the page with this clean URL. */
  urlStyle(requested: Requested): UrlStyle
}

/** A comment, so that edges which do not know it still accept the file. */
export const joinLine = '# inxt: join repeated headers'
export const headersBytesMax = 64 * 1024
const blocksMax = 1000
const dynamicMax = 200
/** Content-Security-Policy can be long. Most clients accept 8 KiB for a field. */
const lineCharactersMax = 8000

const framing =
  'connection keep-alive proxy-connection te trailer transfer-encoding upgrade content-length expect'
const content = 'content-range accept-ranges etag last-modified vary location allow retry-after'
const route =
  'date age via server server-timing cache-status host alt-svc proxy-authenticate proxy-authorization'
const access = 'www-authenticate basic-auth set-cookie set-cookie2'

/** Reserved field names, with a reason where it is not obvious. */
const forbidden: ReadonlySet<string> = new Set([framing, content, route, access].join(' ').split(' '))
const reasons: ReadonlyMap<string, string> = new Map([
  ['set-cookie', 'a cookie from here would be the same for everybody; set it in a script'],
  ['basic-auth', 'the password would be in a file that anyone can read'],
  ['vary', 'an answer depends on nothing but the address and Accept-Encoding'],
])

/** All errors in the order of lines; `headers` is only valid without errors. */
export function parseHeaders(text: string): {
  headers: Headers
  errors: readonly LineError[]
  /** Skipped lines. */
  notes: readonly LineError[]
} {
  const blocks: Block[] = []
  const errors: LineError[] = []
  const notes: LineError[] = []
  // The fields of a block with an invalid path are also checked, so that all errors are reported at once.
  let current: { changes: Change[]; style: Partial<UrlStyle> } | undefined
  for (const [i, whole] of linesOf(text).entries()) {
    const report = (what: string): unknown => errors.push({ line: i + 1, what })
    const skip = ({ skipped }: Skipped): unknown => notes.push({ line: i + 1, what: `skipped: ${skipped}` })
    const line = whole.trim()
    if (line === '' || line.startsWith('#')) continue
    if (line.length > lineCharactersMax) report(`the line has more than ${lineCharactersMax} characters`)
    else if (isField(line, /^\s/.test(whole))) {
      const change = parseChange(line)
      if (typeof change === 'string') report(change)
      else if ('skipped' in change) skip(change)
      else if (current === undefined) report('a header appears before the first path')
      else if ('style' in change) Object.assign(current.style, change.style)
      else current.changes.push(change)
    } else {
      current = { changes: [], style: {} }
      const source = parseSource(line)
      if (typeof source === 'object' && 'skipped' in source) skip(source)
      else if (typeof source === 'object') blocks.push({ ...source, line: i + 1, ...current })
      else report(source)
    }
  }
  const dynamic = blocks.filter(({ pattern }) => !isStatic(pattern)).length
  const counts = [
    [blocks.length, blocksMax, ''] as const,
    [dynamic, dynamicMax, ' with "*" or ":name"'] as const,
  ]
  for (const [count, max, which] of counts) {
    if (count > max) errors.push({ line: 0, what: `there are ${count} paths${which}; ${max} are allowed` })
  }
  const joins = linesOf(text).some(line => line.trim() === joinLine)
  return { headers: createHeaders(blocks, joins), errors, notes }
}

/** Indentation is usual but does not matter, as with Netlify and Cloudflare Pages. */
export function isField(line: string, isIndented: boolean): boolean {
  return !/^(\/|https?:\/\/)/i.test(line) && (isIndented || /^(! ?)?[\w-]+\s*(:|$)/.test(line))
}

function createHeaders(blocks: readonly Block[], joins = false): Headers {
  const matches = createMatcher(blocks)
  const hasStyles = blocks.some(({ style }) => Object.keys(style).length > 0)
  return {
    blocks: blocks.length,
    isByDomain: blocks.some(({ origin }) => origin !== undefined),
    overlaps: () => (joins ? [] : overlaps(blocks)),
    setsTrailingSlash: blocks.some(({ style }) => style.trailingSlash !== undefined),
    urlStyle(requested) {
      if (!hasStyles) return defaultUrlStyle
      const style = { ...defaultUrlStyle }
      for (const { index } of matches(requested)) Object.assign(style, blocks[index]!.style)
      return style
    },
    find(requested) {
      if (blocks.length === 0) return undefined
      const set = new Map<string, Field>()
      const without = new Set<string>()
      for (const { index, captures } of matches(requested)) {
        const inBlock = new Set<string>()
        for (const { name, value: written } of blocks[index]!.changes) {
          const value = written && filledIn(written, captures)
          const key = name.toLowerCase()
          const before = joins || inBlock.has(key) ? set.get(key) : undefined
          inBlock.add(key)
          without.add(key)
          if (value === undefined) set.delete(key)
          else if (before === undefined) set.set(key, [name, value])
          else set.set(key, [before[0], `${before[1]}, ${value}`])
        }
      }
      return without.size === 0 ? undefined : { set: [...set.values()], without }
    },
  }
}

/** Visitors choose the captured text, so it is percent-encoded. */
function filledIn(value: string, captures: Captures): string {
  if (captures.size === 0) return value
  return value.replace(/:([A-Za-z]\w*)/g, (whole, name) => {
    return captures.get(name)?.toWellFormed().split('/').map(encodeURIComponent).join('/') ?? whole
  })
}

export const noHeaders: Headers = createHeaders([])

function parseChange(line: string): Change | Pick<Block, 'style'> | Skipped | string {
  const removed = /^!\s*(\S+)$/.exec(line)?.[1]
  const colon = line.indexOf(':')
  if (removed === undefined && colon === -1)
    return `"${line.slice(0, 40)}" is neither "Name: value" nor "! Name"`
  const name = removed ?? line.slice(0, colon).trimEnd()
  // RFC 9110 §5.6.2
  if (!/^[!#$%&'*+.^_`|~0-9A-Za-z-]{1,64}$/.test(name))
    return `"${name.slice(0, 40)}" is not a valid field name`
  const value = line.slice(colon + 1).trim()
  const style = parseUrlStyle(name, value)
  if (style !== undefined) return typeof style === 'string' ? style : { style }
  const key = name.toLowerCase()
  if (forbidden.has(key) || /^x-(inxt|ipfs)-/.test(key)) {
    const reason = reasons.get(key)
    return { skipped: `${name} is set by the edge only${reason === undefined ? '' : `: ${reason}`}` }
  }
  if (removed !== undefined)
    return key === 'content-type' ? 'Content-Type cannot be left out' : { name, value: undefined }
  if (value === '') return `${name} has no value`
  if (/\p{Cc}/u.test(value.replaceAll('\t', ''))) return `the value of ${name} has a control character`
  if (key === 'content-encoding' && !/^(br|gzip|zstd|deflate)$/i.test(value))
    return `Content-Encoding is "${value}", and must be br, gzip, zstd or deflate`
  // Header fields are bytes: text beyond ASCII is sent as UTF-8, as other hosts do.
  return { name, value: Buffer.from(value).toString('latin1') }
}

/** Blocks that match the same path and set the same field to different values. */
function overlaps(blocks: readonly Block[]): LineError[] {
  const byField = new Map<string, { readonly block: Block; readonly value: string }[]>()
  const notes: LineError[] = []
  for (const block of blocks) {
    for (const { name, value } of block.changes) {
      if (value === undefined) continue
      const earlier = byField.get(name.toLowerCase()) ?? []
      const other = earlier.find(
        one => one.value !== value && one.block !== block && haveCommonPath(one.block, block),
      )
      const what = `${name} is also set in the block of line ${other?.block.line}: where both match, this value applies`
      if (other !== undefined)
        notes.push({ line: block.line, what: `${what} (Cloudflare Pages would join both)` })
      byField.set(name.toLowerCase(), [...earlier, { block, value }])
    }
  }
  return notes
}

function haveCommonPath(a: Source, b: Source): boolean {
  return (
    matchPattern(a.pattern, samplePath(b.pattern)) !== undefined ||
    matchPattern(b.pattern, samplePath(a.pattern)) !== undefined
  )
}
