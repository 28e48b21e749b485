// Encodes the registry for a file, and decodes it strictly.
//
// A frame of fixed length, then the small parts as JSON (edges, claims, journal, overflow), then the rows and the rests
// of long labels as they are in memory: a million names are 190 MB, read and indexed in half a second. The file ends
// with the SHA-256 digest of everything before it, so that a truncated or damaged file is rejected. Every field is
// validated too, because a file is input like any other. An invalid file is replaced from the chain, so
// nothing is repaired here. Files of the first version are read, too.

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { equalBytes, fromHex, fromUtf8, toHex, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { explain, hex, wholeNumber } from '../../base/schema.ts'
import { edgeKey } from './apply-event.ts'
import { hashFlaw } from './contenthash.ts'
import { Claim, claimKey, domainHash } from './domain-claims.ts'
import { domainOfSpelling } from './domain-spelling.ts'
import { rowWords } from './name-entry.ts'
import type { RowImage } from './name-table.ts'
import { type Bounds, RegistryState, type Undo } from './registry-state.ts'
import type { PlainUndoLog, UndoLog } from './undo-log.ts'

interface Expected extends Bounds {
  readonly suffixNode: string
  readonly contracts: Readonly<Record<string, string>>
  readonly seed: number
  readonly depthMax: number
  /** Whether the checkpoint comes from another edge. */
  readonly isForeign?: boolean
}

/** Rows are written in the byte order of the machine, and so is this number: it differs for another byte order. */
const magic = 0x494e5854
const version = 3
/**
 * The version of release 0.1.0: one delegate, and edges without signatures. It is hashed, and cannot be discarded like
 * a cache, because endpoints may have dropped the logs behind it.
 */
const firstVersion = 2
/** Magic number, version, bytes of JSON, rows, bytes of labels, and three unused words. */
const frameWords = 8
const frameBytes = 4 * frameWords
const sumBytes = 32
const rowBytes = 4 * rowWords
/** Bytes that are hashed or written at a time. */
const partBytes = 1 << 20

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

/** Stakes are bigints, which JSON lacks. */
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
      gapBlock: table.gapBlock,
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

const text = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const upTo = (max: number) => v.pipe(wholeNumber, v.maxValue(max))
const listOf = <Item extends v.GenericSchema>(item: Item, lengthMax: number) =>
  v.pipe(v.array(item), v.maxLength(lengthMax))

const address = hex(20)
const block = v.object({ number: wholeNumber, hash: hex(32) })
const port = v.pipe(upTo(65_535), v.minValue(1))
const sequences = v.strictTuple([wholeNumber, wholeNumber])
const hash = v.pipe(
  text(/^0x(?:[0-9a-f]{2}){1,128}$/),
  v.check(value => hashFlaw(value) === undefined),
)

/** The contract does not store renewals, so those in the checkpoint of another edge could not be checked. */
const foreignEdge = v.object({
  peerKey: hex(32),
  owner: address,
  operatorKey: address,
  address: text(/^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$|^$/),
  ipv6: text(/^[0-9a-f:]{0,39}$/),
  dnsPort: port,
  httpPort: port,
  httpsPort: upTo(65_535),
  overlayPort: port,
  stakeWei: v.pipe(text(/^\d{1,29}$/), v.toBigint()),
  withdrawableAt: wholeNumber,
  // The first deployment has no signatures.
  ownerSignedAt: v.nullish(wholeNumber, 1),
})
const ownEdge = v.object({ ...foreignEdge.entries, renewedBlock: v.optional(wholeNumber) })

const claim = v.pipe(
  v.object({ name: text(/^[a-z0-9.-]{1,253}$/), owner: address, site: hex(32) }),
  v.transform(fields => ({ ...fields, name: domainOfSpelling(fields.name) })),
  v.check(({ name }) => domainHash(name) !== undefined),
  v.transform(fields => new Claim(fields)),
)

const image = v.pipe(
  v.strictTuple([
    wholeNumber,
    text(new RegExp(`^[0-9a-f]{${2 * rowBytes}}$`)),
    v.nullable(hash),
    v.nullable(hash),
    v.nullable(address),
  ]),
  v.transform(([row, words, content, zone, delegate]): [number, RowImage] => {
    const overflow = [content ?? undefined, zone ?? undefined, delegate ?? undefined] as const
    return [row, { words: new Int32Array(fromHex(words)!.buffer), overflow }]
  }),
)

/** Another edge may undo more blocks than the reader: up to the maximum of `chain.undoBlocks`. */
const foreignDepthMax = 100_000

/** Returns the schema of the JSON part in the form of the present version. */
function partsSchema({ depthMax, namesMax, edgesMax, claimsMax, isForeign }: Expected, isFirst: boolean) {
  const edge = isForeign ? foreignEdge : ownEdge
  const journalMax = isForeign ? foreignDepthMax : depthMax
  const common = {
    suffixNode: v.unknown(),
    contracts: v.unknown(),
    edges: listOf(edge, edgesMax),
    claims: listOf(claim, claimsMax),
  }
  const overflowOf = (value: v.GenericSchema<string>) =>
    listOf(v.strictTuple([upTo(4 * namesMax), value]), 3 * namesMax)
  if (isFirst) {
    const journal = v.object({ floor: v.nullable(block), entries: v.array(v.object({ block })) })
    return v.pipe(
      v.object({ ...common, beside: overflowOf(hash), journal }),
      v.transform(({ beside, journal: { floor, entries }, ...parts }) => ({
        ...parts,
        // That format counted two values for each row.
        overflow: beside.map(([at, value]) => [4 * Math.floor(at / 2) + (at % 2), value] as const),
        sequences: [0, 0] as const,
        gapBlock: undefined,
        // Its undo data have another format, so everything is read again after a reorganisation.
        journal: { floor: entries.at(-1)?.block ?? floor, entries: [] },
      })),
    )
  }
  const undo = v.object({
    rows: wholeNumber,
    labelEnd: wholeNumber,
    images: v.array(image),
    edges: listOf(v.strictTuple([hex(52), v.nullable(edge)]), 4 * edgesMax),
    claims: listOf(v.strictTuple([hex(52), v.nullable(claim)]), 4 * claimsMax),
    sequences,
  })
  return v.object({
    ...common,
    overflow: v.pipe(
      overflowOf(v.string()),
      // Of the three values of a row, the last is an address.
      v.everyItem(([at, value]) => v.is(at % 4 === 2 ? address : hash, value)),
    ),
    sequences,
    gapBlock: v.optional(wholeNumber),
    journal: v.object({ floor: v.nullable(block), entries: listOf(v.object({ block, undo }), journalMax) }),
  })
}

/** Returns the parts of a file whose lengths and checksum are right. */
function parseFrame(bytes: Uint8Array, expected: Expected) {
  if (bytes.length < frameBytes + sumBytes) broken('it is truncated')
  const frame = new Uint32Array(new Uint8Array(bytes.subarray(0, frameBytes)).buffer)
  const [number, itsVersion, jsonBytes, rows, labelBytes] = frame
  const isFirst = itsVersion === firstVersion
  if (number !== magic || (itsVersion !== version && !isFirst)) broken(`it is not of version ${version}`)
  const rowsAt = frameBytes + jsonBytes!
  const labelsAt = rowsAt + rows! * rowBytes
  const sumAt = labelsAt + labelBytes!
  if (sumAt + sumBytes !== bytes.length) broken('its length is wrong')
  if (rows! > expected.namesMax) broken('it has too many names')
  const sum = createHash('sha256')
  for (const part of inParts(bytes.subarray(0, sumAt))) sum.update(part)
  if (!equalBytes(sum.digest(), bytes.subarray(sumAt))) broken('its checksum is wrong')
  const json = fromUtf8(bytes.subarray(frameBytes, rowsAt)) ?? broken('its text is not UTF-8')
  const schema = v.pipe(v.string(), v.parseJson(undefined, 'is not JSON'), partsSchema(expected, isFirst))
  const { success, output, issues } = v.safeParse(schema, json, { abortEarly: true, message: explain })
  if (!success) broken(`${v.getDotPath(issues[0]) ?? 'its text'} ${issues[0].message}`)
  return { ...output, rows: bytes.subarray(rowsAt, labelsAt), labels: bytes.subarray(labelsAt, sumAt) }
}

function requireFitting({ floor, entries }: PlainUndoLog, { rows }: RegistryState): void {
  for (const [i, { block, undo }] of entries.entries()) {
    const before = entries[i - 1]?.block ?? floor
    if (block.number <= (before?.number ?? -1)) broken('its blocks are out of order')
    const after = entries[i + 1]?.undo ?? { rows: rows.count, labelEnd: rows.labelEnd }
    if (undo.rows > after.rows || undo.labelEnd > after.labelEnd) broken('a block has removed rows')
    const fits = ([row, image]: Undo['images'][number]) =>
      row < undo.rows && row < rows.count && rows.fits(row, image)
    if (undo.images.length > undo.rows || !undo.images.every(fits)) broken('an image belongs to another row')
  }
}

/** Throws Fault `state/broken` for anything but a checkpoint of the expected contracts. */
export function parseCheckpoint(
  bytes: Uint8Array,
  expected: Expected,
): { table: RegistryState; journal: PlainUndoLog } {
  const parts = parseFrame(bytes, expected)
  const isSame = JSON.stringify(parts.contracts) === JSON.stringify(expected.contracts)
  if (!isSame || parts.suffixNode !== expected.suffixNode) broken('it was made for other contracts')
  const table = new RegistryState(expected, expected.seed)
  const flaw = table.rows.load(parts.rows, parts.labels, parts.overflow)
  if (flaw) broken(flaw)
  for (const edge of parts.edges) {
    const key = edgeKey(edge.peerKey, edge.owner)
    if (table.edges.get(key)) broken('an edge appears twice')
    table.edges.set(key, edge)
  }
  for (const claim of parts.claims) {
    const key = claimKey(claim.domain, claim.owner)
    if (table.claims.get(key)) broken('a claim appears twice')
    table.setClaim(key, claim)
  }
  table.edgeEvents.last = parts.sequences[0]
  table.claimEvents.last = parts.sequences[1]
  table.gapBlock = parts.gapBlock
  table.takeUndo()
  requireFitting(parts.journal, table)
  return { table, journal: parts.journal }
}
