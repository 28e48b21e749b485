// The format of a signed change to the zone of a domain. docs/design/dns.md explains how changes combine.
//
// A change travels as the JSON text that was signed, so no canonical form is needed. Nobody can rewrite a signed
// change, so every form that a release has written is still read.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { checkLengthMax } from '../../base/health-checks/check-definition.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { readJsonInSteps } from '../../base/json-in-steps.ts'
import { type Infer, listUpTo, parse, wholeNumber } from '../../base/schema.ts'
import { textToSign } from '../../base/signed-texts.ts'
import { runToEnd, type Work } from '../../base/work-in-steps.ts'
import { changeBytesMax, type SignedChange } from './signed-change.ts'

/** Maximum number of earlier writes to its record set that a write lists as seen. */
export const seenMax = 16

const text = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax))
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/))
const address = v.pipe(v.string(), v.check(isIpAddress))
/** RFC 2181 §8 gives a TTL 31 bits. */
const ttlS = v.pipe(wholeNumber, v.maxValue(2 ** 31 - 1))

/** The signed form of `check`. An edge refuses a whole change for any other. */
export const basicCheckPattern = /^(?:tcp:(\d{1,5})|http:(\d{1,5})(\/[!-~]{0,200})?)$/

const signedEntry = v.object({
  ttlS,
  /** In zone file syntax, with absolute names. */
  data: v.string(),
  weight: v.optional(v.pipe(wholeNumber, v.maxValue(65_535))),
  check: v.optional(v.pipe(v.string(), v.regex(basicCheckPattern))),
  /** Replaces `check`, which then has the nearest form that its pattern allows. */
  fullCheck: v.optional(v.pipe(text(checkLengthMax), v.regex(/^[ -~]+$/))),
  isBackup: v.optional(v.literal(true)),
  /** Address of an edge near the server. */
  near: v.optional(address),
  /** Limits an ALIAS to the IPv4 or IPv6 addresses of its target. */
  family: v.optional(v.picklist([4, 6])),
})

const entry = v.pipe(
  signedEntry,
  v.transform((signed): Omit<v.InferOutput<typeof signedEntry>, 'fullCheck'> => {
    if (signed.fullCheck === undefined) return signed
    const { fullCheck, ...others } = signed
    return { ...others, check: fullCheck }
  }),
)

const write = v.object({
  /** Relative to the domain, in lower case; `@` for the apex. */
  name: text(1024),
  type: text(16),
  /** Absent if equal to `after`. */
  before: v.optional(v.array(entry)),
  after: v.array(entry),
  /** Whether the write replaces the set. Otherwise a concurrent write keeps the records that it added. */
  isWhole: v.optional(v.literal(true)),
  seen: listUpTo(v.pipe(v.string(), v.regex(/^\d{1,16}\.[0-9a-f]{12}$/)), seenMax),
  /** Other series that wrote to the set before, each with its last sequence number. */
  over: v.optional(listUpTo(v.tuple([text(81), wholeNumber]), seenMax)),
})

/** The secret, sealed separately for each edge. */
const boxes = listUpTo(v.object({ peer: text(64), box: text(4096) }), 64)

const server = v.object({
  address,
  port: v.pipe(wholeNumber, v.minValue(1), v.maxValue(65_535)),
  key: digest,
})

const keptKeys = v.object({
  /** The text of a key ring (dnssec/keyring.ts). */
  ring: text(8192),
  /** All keys of the ring. The id is the DNSKEY record. */
  secrets: listUpTo(v.object({ id: text(1024), boxes }), 16),
})

const signing = v.object({
  ttlS,
  /** The owner's DNSKEY records. */
  keys: listUpTo(text(1024), 16),
  /** DNSKEY records of another provider that also signs the zone (RFC 8901). */
  otherKeys: listUpTo(text(1024), 16),
  /** RRSIG records of the key-signing keys over the DNSKEY set. */
  signatures: listUpTo(text(2048), 8),
  /** Keys that edges sign with. The id is the DNSKEY record. */
  secrets: listUpTo(v.object({ id: text(1024), boxes }), 4),
  /** The keys that the team keeps. */
  team: v.optional(keptKeys),
  /** Whether the owner has asked for DNSSEC. If not, the zone has CDS records only while the parent has a DS record. */
  isRequested: v.optional(v.boolean()),
  /** What the parent should publish. Absent in changes that release 0.5.0 signed. */
  forParent: v.optional(
    v.object({
      /** The data of the CDS and CDNSKEY records. */
      ds: listUpTo(text(256), 16),
      keys: listUpTo(text(1024), 16),
      /** RRSIG records of the key-signing keys over both sets. Without any, the zone publishes neither. */
      signatures: listUpTo(text(2048), 16),
      /** Replaces `signatures` while neither the owner has asked for DNSSEC nor the parent has a DS record. */
      heldSignatures: v.optional(listUpTo(text(2048), 16)),
      /** From this time on, no cache has answers from before the zone was signed. */
      fromS: wholeNumber,
    }),
  ),
})

/** Signature of `certificateText`, by which an account lets a key change the records of all its domains. */
const certificate = v.optional(text(132))

const grant = v.object({
  /** The public key. */
  id: digest,
  name: v.pipe(v.string(), v.regex(/^[a-z0-9][a-z0-9-]{0,62}$/)),
  /** A `*` in a name or type stands for any text. */
  names: listUpTo(text(256), 32),
  types: listUpTo(text(16), 32),
  /** A key without boxes is known to no edge. */
  boxes,
  certificate,
  /** Name and algorithm of a key that another provider made. Other keys are NAME.DOMAIN with HMAC-SHA256. */
  tsig: v.optional(v.object({ name: text(1024), algorithm: text(32) })),
})

const settings = {
  /** Edges that receive secrets; the only ones that DNS lists for the domain's sites. */
  edges: v.optional(v.union([v.literal('all'), listUpTo(address, 256)])),
  signing: v.optional(v.nullable(signing)),
  /** CID of a zone (`inxt domain zone publish`) that is served in place of the records. */
  published: v.optional(v.nullable(text(200))),
  primary: v.optional(v.nullable(server)),
  secondaries: v.optional(listUpTo(server, 16)),
}

const body = v.object({
  version: v.literal(1),
  /** Higher than that of every change that the author had seen. */
  sequence: v.pipe(wholeNumber, v.minValue(1)),
  /** The author's clock; shown in the history, and otherwise unused. */
  at: v.pipe(wholeNumber, v.maxValue(8.64e15)),
  /** `owner` means the claimant, or an account of its team. */
  by: v.union([v.literal('owner'), digest]),
  /** A key with a certificate needs no grant. */
  certificate,
  /** The edge or client at which the key made the change. Absent in changes that release 0.3.0 signed. */
  via: v.optional(text(16)),
  note: text(200),
  undoes: v.optional(digest),
  /** The change states every record set, so that edges can forget all earlier writes. */
  isComplete: v.optional(v.literal(true)),
  /** The writes restate the earlier changes of the series before `restated`. Those before `ended` no longer count. */
  compaction: v.optional(v.object({ restated: wholeNumber, ended: wholeNumber })),
  writes: v.array(write),
  ...settings,
  /**
   * Replaces the list `edges` of the same change, mostly by keys (base/edge-list.ts). `edges` has the addresses that
   * these edges had then.
   */
  admitted: v.optional(listUpTo(text(66), 256)),
  /** With `signing: null`, the keys of the team. A forgotten DS record may still need them. */
  unusedKeys: v.optional(keptKeys),
  grant: v.optional(grant),
  /** Of the changes of the key, only those in `kept` still count. */
  revoke: v.optional(v.object({ id: digest, kept: v.array(digest) })),
})

const head = v.object({ ...body.entries, writes: v.custom<unknown[]>(Array.isArray, 'must be a list') })

export type Entry = Infer<typeof entry>
export type Write = Infer<typeof write>
export type Grant = Infer<typeof grant>
export type Signing = Infer<typeof signing>
export type KeptKeys = Infer<typeof keptKeys>
export type Secret = Signing['secrets'][number]
export type ChangeBody = Infer<typeof body>

export const settingNames = Object.keys(settings) as (keyof typeof settings)[]
export type ZoneSettings = Pick<ChangeBody, (typeof settingNames)[number] | 'admitted'>

/** Returns the list of the admitted edges (base/edge-list.ts); undefined unless the owner has named some. */
export function admittedList({ edges, admitted }: ZoneSettings): readonly string[] | undefined {
  return typeof edges === 'object' ? (admitted ?? edges) : undefined
}

export interface Change extends ChangeBody {
  /** SHA-256 of the signed JSON text. */
  readonly id: string
  readonly signed: SignedChange
}

/** Identifies a log: there is one per domain and claimant. */
export interface LogId {
  readonly network: string
  readonly domain: string
  readonly owner: string
}

/** Checks the format, but not the signature. Faults: bytes/malformed, bytes/too-large. */
export function readChange(signed: SignedChange): Change {
  return runToEnd(readChangeInSteps(signed))
}

export function* readChangeInSteps(signed: SignedChange): Work<Change> {
  if (signed.body.length > changeBytesMax)
    throw new Fault('bytes/too-large', `a change may have ${changeBytesMax} bytes, not ${signed.body.length}`)
  const json = yield* readJsonInSteps(signed.body, 'bytes/malformed', 'the change')
  const content = parse(head, json, 'bytes/malformed', 'the change')
  const writes: Write[] = []
  for (const one of content.writes) {
    yield
    writes.push(packed(parse(write, one, 'bytes/malformed', 'a write of the change')))
  }
  const change = { ...content, writes, id: idOfSigned(signed), signed }
  // In changes that releases up to 0.6.0 signed, only the note shows that an import has signed the zone by default.
  return change.signing && change.note.startsWith('import')
    ? { ...change, signing: { isRequested: false, ...change.signing } }
    : change
}

const hasNewCheck = ({ check }: Entry): boolean => check !== undefined && !basicCheckPattern.test(check)

/** Returns a write in the form in which it is signed. */
export function signedWrite(write: Write): object {
  const signed = (entry: Entry): object => {
    if (!hasNewCheck(entry)) return entry
    const port = /^(?:tcp|https?):(\d{1,5})/.exec(entry.check!)?.[1]
    return { ...entry, check: port && `tcp:${port}`, fullCheck: entry.check }
  }
  const { before, after } = write
  if (!after.some(hasNewCheck) && !before?.some(hasNewCheck)) return write
  return { ...write, before: before?.map(signed), after: after.map(signed) }
}

const none: readonly never[] = []
const fitted = <T>(items: readonly T[]): readonly T[] => (items.length === 0 ? none : items.slice())

const packedEntry = (entry: Entry): Entry =>
  Object.keys(entry).length === 2 ? { ttlS: entry.ttlS, data: entry.data } : entry
const packedEntries = (entries: readonly Entry[]) => (entries.length === 0 ? none : entries.map(packedEntry))

/** The parser's arrays and objects have spare capacity. A zone retains them, and every GC scans them. */
function packed(parsed: Write): Write {
  const { name, type, isWhole, over } = parsed
  const before = parsed.before && packedEntries(parsed.before)
  const after = packedEntries(parsed.after)
  const seen = fitted(parsed.seen)
  if (before === undefined || over !== undefined) return { ...parsed, ...(before && { before }), after, seen }
  return isWhole ? { name, type, before, after, isWhole, seen } : { name, type, before, after, seen }
}

export function inOrder(a: Change, b: Change): number {
  return a.sequence - b.sequence || (a.id < b.id ? -1 : Number(a.id > b.id))
}

/** Series for changes by the owner, and those without `via`. Only a complete change supersedes it. */
export const commonSeries = ''

/** A series has the changes that one key made at one place. */
export function seriesOf({ by, via }: Pick<ChangeBody, 'by' | 'via'>): string {
  return by === 'owner' || via === undefined ? commonSeries : `${by} ${via}`
}

export const idOf = (bodyText: string): string => hash('sha256', bodyText)

const ids = new WeakMap<SignedChange, string>()

/** Several steps need the id of a change, and hashing a large one takes milliseconds. */
export function idOfSigned(signed: SignedChange): string {
  return ids.getOrInsertComputed(signed, () => idOf(signed.body))
}

/** Returns the text that a wallet (EIP-191) or a key signs. */
export function changeText({ network, domain, owner }: LogId, id: string): string {
  return textToSign('INXT change of DNS records', { network, domain, owner, change: id })
}

export function certificateText(network: string, keyId: string): string {
  return textToSign('INXT key for changes of DNS records', { network, key: keyId })
}

/** A box opens for one log only, so that another claimant cannot copy it and ask an edge for its content. */
export function secretPurpose({ network, domain, owner }: LogId, id: string): string {
  return `secret of a zone ${network} ${domain} ${owner} ${id}`
}

/** Returns the short form by which later writes name a change. */
export const stampOf = ({ sequence, id }: Pick<Change, 'sequence' | 'id'>): string =>
  `${sequence}.${id.slice(0, 12)}`
