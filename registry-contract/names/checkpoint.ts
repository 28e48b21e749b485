// Encodes the registry for a file, and decodes it strictly.
//
// A frame of fixed length, then the small parts as JSON (edges, claims, journal, overflow), then the rows and the rests
// of long labels as they are in memory: a million names are 190 MB, read and indexed in half a second. The file ends
// with the SHA-256 digest of everything before it, so that a truncated or damaged file is rejected. Every field is
// validated too, because a file is input like any other. An invalid file is replaced from the chain, so
// nothing is repaired here. Files of the first version are read, too.

import { createHash, type Hash } from 'node:crypto'
import { equalBytes, fromHex, fromUtf8, toHex, utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { edgeKey } from './apply-event.ts'
import { hashFlaw } from './contenthash.ts'
import { Claim, claimKey, domainHash } from './domain-claims.ts'
import { rowWords } from './name-entry.ts'
import type { RowImage } from './name-table.ts'
import { type EdgeRow, RegistryState, type Undo } from './registry-state.ts'
import type { BlockRef, PlainUndoLog, UndoLog } from './undo-log.ts'

interface Expected {
  readonly suffixNode: string
  readonly contracts: Readonly<Record<string, string>>
  readonly seed: number
  readonly depthMax: number
  readonly namesMax: number
  readonly edgesMax: number
  readonly claimsMax: number
}

/** Rows are written in the byte order of the machine, and so is this number: it differs for another byte order. */
const magic = 0x494e5854
const version = 3
/** The version of the first release: one delegate, and edges without signatures. It is still read. */
const firstVersion = 2
/** Magic number, version, bytes of JSON, rows, bytes of labels, and three unused words. */
const frameWords = 8
const frameBytes = 4 * frameWords
const sumBytes = 32
const rowBytes = 4 * rowWords
/** Bytes that are hashed or written at a time. */
const partBytes = 1 << 20

type Plain = Record<string, unknown>

function broken(what: string): never {
  throw new Fault('state/broken', `The checkpoint cannot be used: ${what}.`)
}

function* inParts(bytes: Uint8Array): Iterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += partBytes) yield bytes.subarray(at, at + partBytes)
}

function plainImage([row, { words, overflow }]: readonly [number, RowImage]): unknown {
  return [
    row,
    toHex(new Uint8Array(words.buffer, words.byteOffset, words.byteLength)),
    ...overflow.map(one => one ?? null),
  ]
}

function plainUndo(undo: Undo): unknown {
  return { ...undo, images: undo.images.map(plainImage) }
}

/** Bigints as text; only stakes are. */
function plainText(value: unknown): string {
  return JSON.stringify(value, (_, one) => (typeof one === 'bigint' ? String(one) : one))
}

/** Yields parts of about a megabyte at most. The checksum comes last. */
export function* encodeCheckpoint(
  { suffixNode, contracts }: Pick<Expected, 'suffixNode' | 'contracts'>,
  { table, journal }: { readonly table: RegistryState; readonly journal: UndoLog },
): Iterable<Uint8Array> {
  const { floor, entries } = journal.plain()
  const json = utf8(
    plainText({
      suffixNode,
      contracts,
      edges: table.edges.list(),
      claims: table.claims.list(),
      overflow: [...table.rows.overflowParts()],
      sequences: [table.edgeEvents.last, table.claimEvents.last],
      journal: { floor, entries: entries.map(({ block, undo }) => ({ block, undo: plainUndo(undo) })) },
    }),
  )
  const frame = new Uint32Array(frameWords)
  frame.set([magic, version, json.length, table.rows.count, table.rows.labelEnd])
  const sum = createHash('sha256')
  function* summed(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
    for (const part of parts) {
      sum.update(part)
      yield part
    }
  }
  yield* summed([new Uint8Array(frame.buffer)])
  yield* summed(inParts(json))
  yield* summed(table.rows.rowParts())
  yield* summed(table.rows.tailParts())
  yield new Uint8Array(sum.digest())
}

function record(value: unknown, what: string): Plain {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) broken(`${what} is not an object`)
  return value as Plain
}

function list(value: unknown, lengthMax: number, what: string): unknown[] {
  if (!Array.isArray(value) || value.length > lengthMax) broken(`${what} is not a list within its bound`)
  return value
}

function hex(value: unknown, bytes: number, what: string): string {
  const fits = typeof value === 'string' && value.length === 2 + bytes * 2 && /^0x[0-9a-f]*$/.test(value)
  return fits ? value : broken(`${what} is not ${bytes} bytes`)
}

function integer(value: unknown, min: number, max: number, what: string): number {
  const fits = Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max
  return fits ? (value as number) : broken(`${what} is not a number within its bounds`)
}

function text(value: unknown, pattern: RegExp, what: string): string {
  return typeof value === 'string' && pattern.test(value) ? value : broken(`${what} does not have its form`)
}

function parseBlock(value: unknown): BlockRef {
  const block = record(value, 'a block')
  return {
    number: integer(block.number, 0, Number.MAX_SAFE_INTEGER, 'block number'),
    hash: hex(block.hash, 32, 'block hash'),
  }
}

const ipv4Form = /^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$|^$/
const ipv6Form = /^[0-9a-f:]{0,39}$/

function parseEdge(value: unknown): EdgeRow {
  const edge = record(value, 'an edge')
  return {
    peerKey: hex(edge.peerKey, 32, 'peerKey'),
    owner: hex(edge.owner, 20, 'owner'),
    operatorKey: hex(edge.operatorKey, 20, 'operatorKey'),
    address: text(edge.address, ipv4Form, 'an address'),
    ipv6: text(edge.ipv6, ipv6Form, 'an IPv6 address'),
    dnsPort: integer(edge.dnsPort, 1, 65_535, 'dnsPort'),
    httpPort: integer(edge.httpPort, 1, 65_535, 'httpPort'),
    httpsPort: integer(edge.httpsPort, 0, 65_535, 'httpsPort'),
    overlayPort: integer(edge.overlayPort, 1, 65_535, 'overlayPort'),
    stakeWei: BigInt(text(edge.stakeWei, /^\d{1,29}$/, 'a stake')),
    withdrawableAt: integer(edge.withdrawableAt, 0, Number.MAX_SAFE_INTEGER, 'withdrawableAt'),
    // The first deployment has no signatures.
    ownerSignedAt: integer(edge.ownerSignedAt ?? 1, 0, Number.MAX_SAFE_INTEGER, 'ownerSignedAt'),
  }
}

function parseClaim(value: unknown): Claim {
  const claim = record(value, 'a claim')
  const name = text(claim.name, /^[a-z0-9.-]{1,253}$/, 'the name of a domain')
  if (domainHash(name) === undefined) broken('a domain has an invalid name')
  return new Claim({
    name,
    owner: hex(claim.owner, 20, 'the owner of a claim'),
    site: hex(claim.site, 32, 'the site of a claim'),
  })
}

function parseHash(value: unknown): string {
  const hash = text(value, /^0x(?:[0-9a-f]{2}){1,128}$/, 'a hash')
  return hashFlaw(hash) === undefined ? hash : broken('a hash is invalid')
}

/** Hashes, and last an address. */
function parseOverflow(value: unknown, which: number): string {
  return which === 2 ? hex(value, 20, 'a delegate') : parseHash(value)
}

function parseImage(value: unknown, rows: number): readonly [number, RowImage] {
  const [row, words, ...rest] = list(value, 5, 'an image')
  if (rest.length !== 3) broken('an image is incomplete')
  const bytes = fromHex(hex(`0x${words}`, rowBytes, 'an image'))!
  const [content, zone, delegate] = rest.map((one, i) => (one === null ? undefined : parseOverflow(one, i)))
  return [
    integer(row, 0, rows - 1, 'a row'),
    { words: new Int32Array(bytes.buffer), overflow: [content, zone, delegate] },
  ]
}

function parseSequences(value: unknown): [edges: number, claims: number] {
  const [edges, claims] = list(value, 2, 'the sequences')
  const sequence = (one: unknown): number => integer(one, 0, Number.MAX_SAFE_INTEGER, 'a sequence')
  return [sequence(edges), sequence(claims)]
}

function parsePairs<T>(value: unknown, max: number, key: (v: unknown) => string, entry: (v: unknown) => T) {
  return list(value, max, 'an undo list').map(pair => {
    const [name, before] = list(pair, 2, 'an undo')
    return [key(name), before === null ? null : entry(before)] as const
  })
}

function parseUndo(value: unknown, rows: number, labelEnd: number, expected: Expected): Undo {
  const undo = record(value, 'an undo')
  const before = integer(undo.rows, 0, rows, 'rows before a block')
  return {
    rows: before,
    labelEnd: integer(undo.labelEnd, 0, labelEnd, 'labels before a block'),
    images: list(undo.images, before, 'images').map(image => parseImage(image, before)),
    edges: parsePairs(undo.edges, 4 * expected.edgesMax, key => hex(key, 52, 'an edge'), parseEdge),
    claims: parsePairs(undo.claims, 4 * expected.claimsMax, key => hex(key, 52, 'a claim'), parseClaim),
    sequences: parseSequences(undo.sequences),
  }
}

function parseJournal(value: unknown, table: RegistryState, expected: Expected): PlainUndoLog {
  const plain = record(value, 'the journal')
  const floor = plain.floor === null ? null : parseBlock(plain.floor)
  let { count, labelEnd } = table.rows
  // From the newest back: a block cannot start with more rows than the one after it.
  const entries = list(plain.entries, expected.depthMax, 'the journal')
    .toReversed()
    .map(value => {
      const entry = record(value, 'a journal entry')
      const undo = parseUndo(entry.undo, count, labelEnd, expected)
      count = undo.rows
      labelEnd = undo.labelEnd
      return { block: parseBlock(entry.block), undo }
    })
  entries.reverse()
  const numbers = [floor?.number ?? -1, ...entries.map(entry => entry.block.number)]
  if (numbers.some((number, i) => i > 0 && number <= numbers[i - 1]!)) broken('its blocks are out of order')
  return { floor, entries }
}

/**
 * The newest block of a file of the first version. Its undo data have another format, so after a reorganisation
 * everything is read from the start.
 */
function firstJournal(value: unknown): PlainUndoLog {
  const { floor, entries } = record(value, 'the journal')
  const last = list(entries, Number.MAX_SAFE_INTEGER, 'the journal').at(-1)
  const newest = last === undefined ? floor : record(last, 'a journal entry').block
  return { floor: newest === null ? null : parseBlock(newest), entries: [] }
}

/** The parts of a file whose lengths and checksum are right. */
function parseFrame(
  bytes: Uint8Array,
  expected: Expected,
): { json: Plain; rows: Uint8Array; labels: Uint8Array; isFirst: boolean } {
  if (bytes.length < frameBytes + sumBytes) broken('it is cut off')
  const frame = new Uint32Array(new Uint8Array(bytes.subarray(0, frameBytes)).buffer)
  const [number, itsVersion, jsonBytes, rows, labelBytes] = frame
  const isFirst = itsVersion === firstVersion
  if (number !== magic || (itsVersion !== version && !isFirst)) broken(`it is not of version ${version}`)
  const rowsAt = frameBytes + jsonBytes!
  const labelsAt = rowsAt + rows! * rowBytes
  const sumAt = labelsAt + labelBytes!
  if (sumAt + sumBytes !== bytes.length) broken('its length is wrong')
  if (rows! > expected.namesMax) broken('it has too many names')
  let sum: Hash = createHash('sha256')
  for (const part of inParts(bytes.subarray(0, sumAt))) sum = sum.update(part)
  if (!equalBytes(sum.digest(), bytes.subarray(sumAt))) broken('its checksum is wrong')
  return {
    isFirst,
    json: parseJson(bytes.subarray(frameBytes, rowsAt)),
    rows: bytes.subarray(rowsAt, labelsAt),
    labels: bytes.subarray(labelsAt, sumAt),
  }
}

function parseJson(bytes: Uint8Array): Plain {
  const source = fromUtf8(bytes) ?? broken('its text is not UTF-8')
  try {
    return record(JSON.parse(source), 'its text')
  } catch (cause) {
    if (isFault(cause)) throw cause
    return broken('its text is not JSON')
  }
}

/** Fault `state/broken` for anything but a checkpoint of the expected contracts. */
export function parseCheckpoint(
  bytes: Uint8Array,
  expected: Expected,
): { table: RegistryState; journal: PlainUndoLog } {
  const { json, rows, labels, isFirst } = parseFrame(bytes, expected)
  const same = JSON.stringify(json.contracts) === JSON.stringify(expected.contracts)
  if (!same || json.suffixNode !== expected.suffixNode) broken('it was made for other contracts')
  const table = new RegistryState(expected, expected.seed)
  const overflow = list(isFirst ? json.beside : json.overflow, 3 * expected.namesMax, 'overflow').map(
    pair => {
      const [key, value] = list(pair, 2, 'an overflow')
      const position = integer(key, 0, 4 * expected.namesMax, 'a row')
      // The first version counted two values for each row.
      const at = isFirst ? 4 * Math.floor(position / 2) + (position % 2) : position
      return [at, parseOverflow(value, at % 4)] as const
    },
  )
  const flaw = table.rows.load(rows, labels, overflow)
  if (flaw) broken(flaw)
  for (const edge of list(json.edges, expected.edgesMax, 'edges').map(parseEdge)) {
    const key = edgeKey(edge.peerKey, edge.owner)
    if (table.edges.get(key)) broken('an edge appears twice')
    table.edges.set(key, edge)
  }
  for (const claim of list(json.claims, expected.claimsMax, 'claims').map(parseClaim)) {
    const key = claimKey(claim.domain, claim.owner)
    if (table.claims.get(key)) broken('a claim appears twice')
    table.setClaim(key, claim)
  }
  if (!isFirst) [table.edgeEvents.last, table.claimEvents.last] = parseSequences(json.sequences)
  table.takeUndo()
  if (isFirst) return { table, journal: firstJournal(json.journal) }
  const journal = parseJournal(json.journal, table, expected)
  for (const [row, image] of journal.entries.flatMap(entry => entry.undo.images)) {
    if (!table.rows.fits(row, image)) broken('an image belongs to another row')
  }
  return { table, journal }
}
