// Where a zone file is published, and what it replaces there.
//
// The chain names one zone file for each site. A further domain of the site names its file in its own log, and so does
// a domain that has a log with records. No publication takes the zone of another domain away.

import { Fault } from '../../base/fault.ts'
import { pairHosts } from '../../base/name-server-pair.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type ClaimEntry, domainHash } from '../../registry-contract/names/domain-claims.ts'
import { domainRefusal } from '../../registry-contract/names/domain-rights.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import { differenceLines } from '../../resolver/changes/draft.ts'
import { requireNewRecordsLegible } from '../../resolver/changes/garbled-records.ts'
import {
  dataOfEntry,
  isMadeByEdges,
  type RecordSet,
  recordsOfSet,
  relativeName,
  setKey,
  setsOfRecords,
} from '../../resolver/changes/record-sets.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import { readSignature } from '../../resolver/dnssec/rrsig.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, isWithin, labelsOf, type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { type EdgeRecord, isEdgeRecordName, parseEdgeRecord } from '../../resolver/zone/edge-records.ts'
import { keysAt, queryAt } from '../delegation/probe-zone.ts'
import { askParent, type Parent } from '../domains/ask-parent.ts'
import { replacedAfter } from '../domains/cached-mail.ts'
import { unconfirmedWarnings } from '../domains/change-zone.ts'
import { hostOf, keysIn, requireReadable, requireStillValid, uncheckedMail } from '../domains/guard-domain.ts'
import { requireAcceptedKeys } from '../domains/known-keys.ts'
import { nameServersToEnter } from '../domains/name-servers.ts'
import { authorOf, openZone, teamOf } from '../domains/open-zone.ts'
import type { PublishedFile } from '../domains/published-file.ts'
import type { RemoteZone } from '../domains/remote-zone.ts'
import type { ReplacedRecords } from '../domains/replaced-records.ts'
import { fileOnChain, keepFileInLog, type ServedRecords, servedRecords } from '../domains/served-records.ts'
import { requireMailInZone } from '../domains/zone-mail.ts'
import { zoneWarnings } from '../domains/zone-warnings.ts'
import { countedEdges, listClaims } from '../edges/registry-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { otherClaimWarnings } from './other-claims.ts'

export interface TargetSite {
  readonly name: string
  readonly chain: OpenChain
  readonly live: readonly NetworkEdge[]
  readonly onWarning: (text: string) => void
  readonly onDifference: (lines: readonly string[]) => void
}

interface Claimed {
  readonly claim: ClaimEntry
  readonly zone: RemoteZone
}

export class PublicationTarget {
  readonly #site: TargetSite
  readonly #domain: string
  readonly apex: Name
  #claimed: Claimed | undefined
  #onChain: PublishedFile | undefined
  /** Another domain of the site, to which the on-chain zone file belongs. */
  #displaced: Claimed | undefined
  #served: ServedRecords = { sets: [], file: undefined }
  #parent: Parent | undefined
  /** DNSKEY records that the edges serve; undefined if no edge answers for the zone. */
  #keys: readonly Uint8Array[] | undefined

  private constructor(site: TargetSite, apex: Name) {
    this.#site = site
    this.apex = apex
    this.#domain = nameText(apex).slice(0, -1)
  }

  /** Faults: input/invalid, chain/*, net/unreachable. */
  static async open(site: TargetSite, apex: Name): Promise<PublicationTarget> {
    const target = new PublicationTarget(site, apex)
    await target.#read()
    return target
  }

  /** Returns the CID of the zone file that is published now. */
  get root(): string | undefined {
    return this.#served.file?.root
  }

  /** Returns the former records that the published file carries. */
  get replaced(): ReplacedRecords | undefined {
    return this.#served.file?.replaced
  }

  /** Returns the former records that a version with `records` must carry. */
  replacedBy(records: readonly ResourceRecord[]): ReplacedRecords {
    const { sets: before, history = [] } = this.#served
    const change = { domain: this.#domain, before, after: setsOfRecords(records, this.apex) }
    return replacedAfter(change, history, Date.now())
  }

  /** Lowest serial that edges accept. */
  get serial(): number | undefined {
    const soa = this.#served.file?.sets.find(({ type }) => type === 'SOA')?.entries[0]
    return soa && Number(soa.data.split(' ')[2])
  }

  /** Returns the keys that the published zone file admits. */
  get edgeRecords(): EdgeRecord[] {
    const sets = this.#served.file?.sets.filter(({ name, type }) => type === 'TXT' && isEdgeRecordName(name))
    return (sets ?? []).flatMap(({ entries }) =>
      entries.map(entry => parseEdgeRecord(dataOctets(dataOfEntry('TXT', entry)))),
    )
  }

  /** Edges answer for a domain only when its claim is confirmed. */
  get isServed(): boolean {
    return this.#isOfSuffix(this.#domain) || this.#keys !== undefined || this.#parent?.isServed === true
  }

  /** Returns the served DNSKEY records, unless the parent is known to have no DS record for them. */
  get trustedKeys(): readonly Uint8Array[] {
    const isInsecure =
      this.#isOfSuffix(this.#domain) || (this.#parent?.isClear && this.#parent.ds.length === 0)
    return isInsecure ? [] : (this.#keys ?? [])
  }

  get usesLog(): boolean {
    const log = this.#claimed?.zone.log
    const other = this.#onChain?.zone ?? this.#domain
    const isTaken = other !== this.#domain && (this.#isOfSuffix(other) || this.#displaced !== undefined)
    return !this.#isOfSuffix(this.#domain) && (isTaken || Boolean(log?.hasZone || log?.settings.published))
  }

  #isOfSuffix(zone: string): boolean {
    return zone === `${this.#site.name}.${this.#site.chain.addresses.suffix}`
  }

  async #read(): Promise<void> {
    const { chain, live, name } = this.#site
    this.#onChain = await fileOnChain(chain, live, name)
    this.#claimed = await this.#claimOf(this.#domain)
    const other = this.#onChain?.zone
    if (other !== undefined && other !== this.#domain) this.#displaced = await this.#claimOf(other)
    this.#served = await servedRecords(this.#domain, this.#claimed?.zone.log, live, async () => this.#onChain)
  }

  async #claimOf(domain: string): Promise<Claimed | undefined> {
    const { chain, live, name } = this.#site
    if (this.#isOfSuffix(domain) || domainHash(domain) === undefined) return undefined
    const all = await listClaims(chain, domain)
    const claims = all.filter(({ label }) => label === name).map(({ claim }) => claim)
    const { owner } = await readName(chain.reader, chain.addresses, name)
    const claim = claims.find(one => holderOf(one) === owner) ?? claims[0]
    if (claim === undefined && domain === this.#domain) {
      const others = all.map(one => one.claim)
      for (const text of otherClaimWarnings(others, { name, owner })) this.#site.onWarning(text)
    }
    if (claim === undefined) return undefined
    return { claim, zone: await openZone(chain, claim, live, { claimMs: 30_000 }) }
  }

  /** Looks at what is served, and throws Fault `input/invalid` if the file has no place. */
  async prepare(wallet: Wallet, replacesRecords: boolean): Promise<void> {
    const { chain, live, name } = this.#site
    const log = this.#claimed?.zone.log
    if (log?.hasZone && !replacesRecords) {
      throw new Fault('input/invalid', `${this.#domain} is served from the records of \`inxt domain dns\``, {
        meaning: 'The file would replace them, and their keys would stop working.',
        hint: 'Use `inxt domain import` to load the file into them, or --replace-records to publish it instead.',
      })
    }
    const writer = this.usesLog ? this.#claimed : this.#displaced
    const mayWrite = async ({ claim }: Claimed): Promise<boolean> =>
      !domainRefusal(await teamOf(chain, claim.owner), wallet.address, { claim, label: name }, Date.now())
    if ((this.usesLog || this.#displaced) && (writer === undefined || !(await mayWrite(writer)))) {
      throw new Fault(
        'input/invalid',
        `this zone would replace that of ${this.#onChain?.zone ?? this.#domain}`,
        {
          meaning: 'A second zone needs domains that this wallet may change.',
          hint: `Run \`inxt domain claim DOMAIN ${name}\` first, or use another name for this zone.`,
        },
      )
    }
    const asked = live
      .slice(0, 4)
      .map(({ address, dnsPort }) => keysAt(queryAt({ address, port: dnsPort }), this.#domain))
    const answers = (await Promise.all(asked)).filter(keys => keys !== undefined)
    this.#keys = answers.find(keys => keys.length > 0) ?? answers[0]
    this.#parent = log && (await askParent(live, log.id))
  }

  /** Resolvers prefer the NS set of a zone to that of its parent, so an export would send them back to its provider. */
  async nameServerFix(): Promise<(records: readonly ResourceRecord[]) => readonly ResourceRecord[]> {
    const apex = this.apex
    const claim = this.#claimed?.claim
    if (claim === undefined) return records => records
    const hosts = this.#parent?.isDelegated
      ? this.#parent.hosts
      : await nameServersToEnter(this.#site.chain, claim, await countedEdges(this.#site.chain))
    const made = (name: string, type: string, data: string) =>
      recordsOfSet({ name, type, entries: [{ ttlS: 3600, data }] }, apex)
    return records => {
      const foreign = this.#foreignServers(records)
      if (foreign.length > 0)
        this.#site.onWarning(
          `The NS records ${foreign.join(', ')} are replaced by the name servers of the edges.`,
        )
      const isTop = ({ name, type }: ResourceRecord): boolean => type === types.NS && foldCase(name) === apex
      const own =
        foreign.length === 0
          ? records
          : [
              ...records.filter(one => !isTop(one)),
              ...hosts.flatMap(({ host }) => made('@', 'NS', `${host}.`)),
            ]
      const glue = hosts.flatMap(({ host, addresses }) => {
        const name = parseName(host)
        if (!isWithin(name, apex) || records.some(record => foldCase(record.name) === name)) return []
        return addresses.flatMap(address =>
          made(relativeName(name, apex), address.includes(':') ? 'AAAA' : 'A', address),
        )
      })
      return [...own, ...glue]
    }
  }

  /** Returns the NS set of the file if none of its hosts confirms the claim. */
  #foreignServers(records: readonly ResourceRecord[]): string[] {
    const token = this.#claimed?.claim.token
    const hosts = records.flatMap(({ name, type, data }) =>
      type === types.NS && foldCase(name) === this.apex && data.kind === 'host' ? [foldCase(data.host)] : [],
    )
    const { suffix } = this.#site.chain.addresses
    const isOwn = (host: Name): boolean =>
      labelsOf(host).includes(token!) ||
      (this.#claimed?.claim.isAdded === true && pairHosts(suffix).includes(nameText(host).slice(0, -1)))
    return token === undefined || hosts.some(isOwn) ? [] : hosts.map(nameText)
  }

  get isUnreadable(): boolean {
    return this.#served.file !== undefined && this.#served.file.zone === undefined
  }

  /** Compares with a local copy in place of the file that cannot be read. */
  useCopy(file: PublishedFile): void {
    this.#served = { sets: file.sets, file, history: file.replaced }
  }

  /** Fault content/missing. */
  requireComparable(): void {
    requireReadable(this.#domain, this.#served.file, uncheckedMail)
  }

  /** Reports what `records` change. Faults: dns/drops-mail, dns/bogus, content/missing. */
  async check(
    records: readonly ResourceRecord[],
    siteHosts: readonly Name[],
    dropsMail: boolean,
  ): Promise<void> {
    const domain = this.#domain
    const parent = this.#parent
    const after = setsOfRecords(records, this.apex)
    const before = this.#served.sets
    if (this.#served.file && before.length === 0)
      this.#site.onWarning('The published zone cannot be read, so it is not compared.')
    if (before.length > 0) this.#site.onDifference(differenceOf(before, after))
    const foreign = this.#foreignServers(records)
    if (foreign.length > 0)
      this.#site.onWarning(`The NS records send resolvers to ${foreign.join(', ')}, not to the edges.`)
    for (const warning of zoneWarnings(domain, after)) this.#site.onWarning(warning)
    // During a move, the old provider serves the same mistakes.
    if (parent === undefined || (parent.isDelegated && before.length > 0))
      requireNewRecordsLegible(before, after, name => hostOf(name, domain))
    const { chain, live, name } = this.#site
    const { owner } = this.#claimed?.claim ?? (await readName(chain.reader, chain.addresses, name))
    const network = { suffix: chain.addresses.suffix, edges: live }
    const siteNames = siteHosts.map(host => relativeName(host, this.apex))
    const zone = { domain, owner, network, siteNames, chain: async () => chain }
    if (!dropsMail) await requireMailInZone(zone, this.#served, parent, after)
    if (parent === undefined) return
    const keys = keysIn(after) ?? []
    const signatures = records
      .filter(({ name, type }) => type === types.RRSIG && foldCase(name) === this.apex)
      .map(({ data }) => readSignature(data))
    const signersOf = (type: number): Uint8Array[] =>
      keys.filter(key => signatures.some(({ covers, tag }) => covers === type && tag === keyTag(key)))
    const entryKeys = signersOf(types.DNSKEY)
    requireStillValid(domain, parent, { served: this.#keys ?? [], entryKeys, zoneKeys: signersOf(types.SOA) })
    requireAcceptedKeys(this.apex, parent, { served: this.#keys ?? [], entryKeys })
    if (securityOf(this.apex, parent.ds, entryKeys) === 'bogus')
      this.#site.onWarning(
        `No DS record of ${domain} matches this zone. \`inxt domain check ${domain}\` says what to do.`,
      )
  }

  /** Runs before the chain is changed, or instead of it. Returns whether the chain is to name the file. */
  async point(wallet: Wallet, root: string): Promise<boolean> {
    const writer = this.usesLog ? this.#claimed : this.#displaced
    if (writer?.zone === undefined) return true
    const { zone, claim } = writer
    const author = await authorOf(this.#site.chain, wallet, { claim, label: this.#site.name })
    if (!this.usesLog) return keepFileInLog(zone, author, this.#onChain!).then(() => true)
    const result = await zone.change(author, 'publish a zone file', ({ log, extras }) => {
      if (log.settings.published !== root) extras.published = root
      if (log.settings.primary) extras.primary = null
    })
    for (const text of unconfirmedWarnings(result)) this.#site.onWarning(text)
    return false
  }
}

/** Signatures and serials differ in every version, and are left out. */
function differenceOf(before: readonly RecordSet[], after: readonly RecordSet[]): string[] {
  const [old, now] = [before, after].map(sets => new Map(sets.map(set => [setKey(set), set.entries])))
  const all = new Map([...before, ...after].map(set => [setKey(set), set]))
  const shown = [...all].filter(([, set]) => set.type !== 'SOA' && (set.type === 'NS' || !isMadeByEdges(set)))
  return differenceLines(
    shown.map(([key, { name, type }]) => ({
      name,
      type,
      before: old!.get(key) ?? [],
      after: now!.get(key) ?? [],
      seen: [],
    })),
  )
}
