// Parses an operator's deny list, and matches names and content against it.
//
// The format is the Compact Denylist Format of IPFS (https://specs.ipfs.tech/compact-denylist-format/). A line may also
// be a bare name, domain or CID. The last matching rule decides, and a rule that begins with "!" allows. An invalid
// line is reported and skipped, so that one error in a shared list does not lift all other rules.

import { hash } from 'node:crypto'
import { blake3 } from '@noble/hashes/blake3.js'
import { base16 } from 'multiformats/bases/base16'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import { decode as decodeMultihash } from 'multiformats/hashes/digest'
import { assert, Fault } from '../../base/fault.ts'
import { type MapMemory, packMap, SharedMap } from '../../base/io/threads/packed-map.ts'
import type { Work } from '../../base/work-in-steps.ts'

/** File in the data folder, read after all other lists. */
export const ownDenyFile = 'own.deny'
/** The version of that file that the edge last applied. */
export const appliedDenyFile = 'deny-lists/own.deny'

const rulesMax = 2_000_000
const ruleLengthMax = 2048
/** Wildcard rules per name or CID, which are searched linearly. */
const prefixesMax = 1000
const headerLengthMax = 1024 * 1024
const errorsMax = 20

const sha256 = 0x12
/** The functions of double hashes, by their multihash code. They return hexadecimal digits. */
const hashFunctions = new Map<number, (text: string) => string>([
  [sha256, text => hash('sha256', text)],
  [0x13, text => hash('sha512', text)],
  [0x1e, text => Buffer.from(blake3(Buffer.from(text))).toString('hex')],
])

/** The position of a rule in the list, counted from 1. It is negative for a rule that allows, and 0 for no rule. */
type Rule = number

const later = (a: Rule, b: Rule = 0): Rule => (Math.abs(b) > Math.abs(a) ? b : a)

/** 128 bits rule out collisions, and need a quarter of the memory of the digits. */
const keyOf = (digits: string): string => Buffer.from(digits.slice(0, 32), 'hex').toString('latin1')

/** The key in `exact` for the last double hash that denies. No subject has this form. */
const anyHash = '//'

type Prefixes = { readonly prefix: string; readonly rule: Rule }[]

class Draft {
  /** Keys are a subject (a multihash in base58, or `/ipns/NAME`) with its path, which is the input of a double hash. */
  readonly exact = new Map<string, Rule>()
  readonly prefixes = new Map<string, Prefixes>()
  readonly subjectsWithPaths = new Map<string, true>()
  readonly hashed = new Map<number, Map<string, Rule>>()
  readonly legacy = new Map<string, Rule>()
}

/** A complete list in shared memory. */
export interface PackedList extends Record<Exclude<keyof Draft, 'hashed'>, MapMemory> {
  readonly hashed: readonly (readonly [code: number, rules: MapMemory])[]
  readonly size: number
}

const tablesOf = (packed: PackedList) => ({
  exact: new SharedMap<Rule>(packed.exact),
  prefixes: new SharedMap<Prefixes>(packed.prefixes),
  subjectsWithPaths: new SharedMap<true>(packed.subjectsWithPaths),
  hashed: new Map(packed.hashed.map(([code, rules]) => [code, new SharedMap<Rule>(rules)])),
  legacy: new SharedMap<Rule>(packed.legacy),
})

export class DenyList {
  /** The first invalid lines, as "source:line: reason". */
  readonly errors: string[] = []
  #tables: Draft | ReturnType<typeof tablesOf>
  #packed: PackedList | undefined
  #size: number

  constructor(packed?: PackedList) {
    this.#packed = packed
    this.#tables = packed === undefined ? new Draft() : tablesOf(packed)
    this.#size = packed?.size ?? 0
  }

  /** Moves the rules to shared memory, once. No more can be added then. */
  *pack(): Work<PackedList> {
    if (this.#packed !== undefined) return this.#packed
    const draft = this.#draft
    const hashed: [number, MapMemory][] = []
    for (const [code, rules] of draft.hashed) hashed.push([code, yield* packMap(rules)])
    this.#packed = {
      exact: yield* packMap(draft.exact),
      prefixes: yield* packMap(draft.prefixes),
      subjectsWithPaths: yield* packMap(draft.subjectsWithPaths),
      hashed,
      legacy: yield* packMap(draft.legacy),
      size: this.#size,
    }
    this.#tables = tablesOf(this.#packed)
    return this.#packed
  }

  get #draft(): Draft {
    assert(this.#tables instanceof Draft, 'a packed list does not change')
    return this.#tables
  }

  get size(): number {
    return this.#size
  }

  /** Adds the rules of one file, a line in each step. Throws Fault config/invalid. */
  *add(content: string, source: string): Generator<void> {
    // With carriage returns alone, a comment in the first line would hide all rules.
    const text = content.replace(/\r(?!\n)/g, '\n')
    const headerEnd = /^---[ \t]*\r?$/m.exec(text.slice(0, headerLengthMax))?.index ?? 0
    const version = /^version: *["']?([^\s"']+)/m.exec(text.slice(0, headerEnd))?.[1] ?? '1'
    if (version !== '1')
      throw new Fault('config/invalid', `${source} has version ${version.slice(0, 20)}; only 1 is supported`)
    for (let start = 0, line = 1; start < text.length; line++) {
      const found = text.indexOf('\n', start)
      const end = found < 0 ? text.length : found
      const [item = '', hint] = text.slice(start, end).trim().split(/\s+/, 2)
      if (start >= headerEnd && item !== '' && item !== '---' && !item.startsWith('#')) {
        if (this.#size === rulesMax)
          throw new Fault('config/invalid', `${source}:${line}: a deny list has at most ${rulesMax} rules`)
        const error = this.#addRule(item, hint)
        if (error === undefined) this.#size++
        else if (this.errors.length < errorsMax) this.errors.push(`${source}:${line}: ${error}`)
        if (error === undefined && item.startsWith('//')) this.#draft.exact.set(anyHash, this.#size)
      }
      start = end + 1
      yield
    }
  }

  /** `path` is decoded and has no slash at either end. Without it, the question is about the block itself. */
  deniesCid(cid: CID, path = ''): boolean {
    return this.#size > 0 && this.#match(subjectOf(cid), `${cid.toV1()}`, path) > 0
  }

  /** `names` are the label and the host names of one site. */
  deniesName(names: readonly string[], path = ''): boolean {
    return names.reduce((last, name) => later(last, this.#match(`/ipns/${name}`, name, path)), 0) > 0
  }

  /** Whether a rule may name a path below this name. A double hash may stand for any path. */
  hasPathsOf(name: string): boolean {
    return this.#tables.exact.get(anyHash) !== undefined || this.hasReadablePathsOf(name)
  }

  /** Whether a double hash may deny a path of a site. It cannot if a later rule covers all its paths. */
  hasHashesFor(names: readonly string[]): boolean {
    const last = this.#tables.exact.get(anyHash)
    const prefixes = names.flatMap(name => this.#tables.prefixes.get(`/ipns/${name}`) ?? [])
    return last !== undefined && !prefixes.some(({ prefix, rule }) => prefix === '' && Math.abs(rule) > last)
  }

  hasReadablePathsOf(name: string): boolean {
    return this.#tables.subjectsWithPaths.get(`/ipns/${name}`) === true
  }

  /** Whether a readable rule denies a path below this CID. */
  hasPathsBelow(cid: CID): boolean {
    return (
      this.#tables.subjectsWithPaths.size > 0 && this.#tables.subjectsWithPaths.get(subjectOf(cid)) === true
    )
  }

  #match(subject: string, legacySubject: string, path: string): Rule {
    const key = path === '' ? subject : `${subject}/${path}`
    let last = this.#tables.exact.get(key) ?? 0
    for (const { prefix, rule } of this.#tables.prefixes.get(subject) ?? [])
      if (path.startsWith(prefix)) last = later(last, rule)
    for (const [code, rules] of this.#tables.hashed)
      last = later(last, rules.get(keyOf(hashFunctions.get(code)!(key))))
    if (this.#tables.legacy.size === 0) return last
    return later(last, this.#tables.legacy.get(keyOf(hash('sha256', `${legacySubject}/${path}`))))
  }

  /** Returns the reason if the rule is invalid. */
  #addRule(item: string, hint = '#'): string | undefined {
    if (item.length > ruleLengthMax) return `the rule is longer than ${ruleLengthMax} characters`
    const isAllowed = item.startsWith('!')
    const rule = (isAllowed ? -1 : 1) * (this.#size + 1)
    const text = isAllowed ? item.slice(1) : item
    if (text.startsWith('//')) return this.#addDoubleHash(text.slice(2), rule)
    // The first word of a sentence, or the start of a path with a space, would deny something else than was meant.
    if (!/^#|[:=]/.test(hint))
      return 'only hints such as "reason:spam" or a comment may follow a rule; a space in a path is %20'
    const [, space, name = '', rest = '', star] = /^(?:\/(ip[fn]s)\/)?([^/*]*)(.*?)(\*?)$/.exec(text) ?? []
    const cid = cidIn(name)
    if (cid === undefined && space === 'ipfs') return `${JSON.stringify(name.slice(0, 80))} is not a CID`
    const host = name.toLowerCase().replace(/\.$/, '')
    if (cid === undefined && !/^[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})*$/.test(host))
      return `${JSON.stringify(text.slice(0, 80))} is not a name, a domain, a CID or an IPFS path`
    const path = decodePath(rest)
    if (path === undefined) return 'the path is not valid percent-encoding'
    const subject = cid === undefined ? `/ipns/${host}` : subjectOf(cid)
    if (path !== '' && !isAllowed) this.#draft.subjectsWithPaths.set(subject, true)
    if (star === '') {
      this.#draft.exact.set(path === '' ? subject : `${subject}/${path}`, rule)
      return undefined
    }
    const prefixes = this.#draft.prefixes.get(subject) ?? []
    if (prefixes.length === prefixesMax) return `a name or CID has at most ${prefixesMax} rules with "*"`
    prefixes.push({ prefix: path, rule })
    this.#draft.prefixes.set(subject, prefixes)
    return undefined
  }

  #addDoubleHash(text: string, rule: Rule): string | undefined {
    if (/^[0-9a-f]{64}$/i.test(text)) {
      this.#draft.legacy.set(keyOf(text), rule)
      return undefined
    }
    const found = multihashIn(text)
    if (found === undefined) return 'a double hash is a multihash in base58, or 64 hexadecimal digits'
    if (!hashFunctions.has(found.code) || found.digest.length < 16)
      return 'a double hash must use SHA-256, SHA-512 or BLAKE3'
    const rules = this.#draft.hashed.get(found.code) ?? new Map<string, Rule>()
    this.#draft.hashed.set(found.code, rules.set(keyOf(Buffer.from(found.digest).toString('hex')), rule))
    return undefined
  }
}

const subjectOf = (cid: CID): string => base58btc.baseEncode(cid.multihash.bytes)

/** Decoding base58 takes quadratic time, and no hash that is in use is longer. */
const encodedLengthMax = 160

/** Accepts every codec and hash function, because shared lists name content that edges do not support. */
function cidIn(text: string): CID | undefined {
  if (text.length < 40 || text.length > encodedLengthMax) return undefined
  try {
    return text.startsWith('f') ? CID.parse(text, base16) : CID.parse(text)
  } catch {
    return undefined
  }
}

function multihashIn(text: string): { code: number; digest: Uint8Array } | undefined {
  try {
    return text.length > encodedLengthMax ? undefined : decodeMultihash(base58btc.baseDecode(text))
  } catch {
    return undefined
  }
}

function decodePath(text: string): string | undefined {
  try {
    return decodeURIComponent(text).split('/').filter(Boolean).join('/')
  } catch {
    return undefined
  }
}
