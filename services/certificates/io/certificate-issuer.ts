// Gets certificates: orders them from an authority, or requests them from the edge that ordered them.
//
// Edges agree by rendezvous hashing which of them orders for a name. The record `certificate/<host>` in the P-Grid
// contains the challenge during an order, so that any edge can answer the authority, and afterwards says that its
// publisher has a certificate: an edge that is responsible later requests that one before it orders another. This file
// loads a large X.509 library, so it is imported only on demand.

import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import { rendezvous } from '../../../base/rendezvous-hash.ts'
import { dayMs } from '../../../base/time-units.ts'
import type {
  CertificateManager,
  StartOrder,
  StoredCertificate,
} from '../../../edge/acme/certificate-manager.ts'
import type { Challenge } from '../../../edge/acme/order-certificate.ts'
import { challengeCertificate } from '../../../edge/acme/x509.ts'
import { jsonMessage, readJsonMessage } from '../../../overlay/json-messages.ts'
import { decodeCertificate, encodeCertificate } from '../../../overlay/records/value-formats.ts'
import { createDelegationLookup } from '../../../resolver/delegation/io/look-up-delegation.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Seal } from '../../io/encrypted-files.ts'
import type { LiveEdge } from '../../live-edges.ts'
import type { Network } from '../../live-network.ts'
import type { DnsChallenges } from '../dns-challenges.ts'
import { AcmeAccount, currentCertificate, orderMs } from './acme-account.ts'
import { PublicDns } from './public-dns.ts'

/** Edges to try on an open network. A team tries all, because only one may have an account at the authority. */
const orderersMax = 3
/** No order lasts longer, so the record of an edge that crashed during an order blocks nobody for long. */
const challengeTtlMs = 2 * orderMs
/** The record contains this instead of a challenge once its publisher has the certificate. */
const issuedMark = ''
/** How long an edge that could not write an order lets the others go first. */
const unwrittenMs = 600_000

export interface IssuerOptions {
  readonly context: EdgeContext
  readonly network: Network
  /** Encrypts the account, certificates and unfinished orders on disk. */
  readonly seal: Seal
  /** Requests the chain and the key of `host` from another edge. */
  readonly requestFrom: (edge: LiveEdge, host: string) => Promise<Uint8Array>
  /** Returns the live edges that DNS may name for `host`. */
  readonly edgesOf: (host: string) => readonly LiveEdge[]
  /** Returns the edges that DNS names for `host` now, to which the authority sends its challenges. */
  readonly namedFor: (host: string) => readonly LiveEdge[]
  /** Whether `host` is about to show a site. */
  readonly isExpected?: (host: string) => boolean
  readonly isPrivate: boolean
  /** Returns why this edge leaves orders to the others, such as a full disk. */
  readonly handicap?: () => string | undefined
  readonly mayBeTestRestore: () => boolean
  readonly dnsChallenges: Pick<DnsChallenges, 'publish'>
  readonly partners: PartnerOrders | undefined
}

/** An authority may reach the edges of either team for a mirrored host. */
export interface PartnerOrders {
  /** Whether this edge serves the host for a partner. */
  isMirrored(host: string): boolean
  isPartnerAddress(address: string): boolean
  challengesFor(host: string): Promise<readonly string[]>
}

interface EdgeRecord {
  readonly edge: LiveEdge
  readonly text: string
}

export class CertificateIssuer {
  readonly account: AcmeAccount
  readonly #options: IssuerOptions
  readonly #dns: PublicDns
  /** Holds the challenge of each own order, by host. */
  readonly #challenges = new Map<string, string>()
  /** Peers that DNS named when the first order for a host failed, and has named ever since. */
  readonly #namedAtFailure = new LRUCache<string, ReadonlySet<string>>({ max: 1000 })
  #unwritten: { readonly reason: string; readonly endsAt: number } | undefined

  constructor(options: IssuerOptions) {
    this.#options = options
    const { settings } = options.context
    const { registry } = options.network.follower
    const roots = settings['domains.roots'].split(',')
    this.#dns = new PublicDns({
      suffix: settings['edge.suffix'],
      openLookup: () => createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 4000 }),
      isEdge: address =>
        registry.edges().some(edge => edge.address === address || edge.ipv6 === address) ||
        options.partners?.isPartnerAddress(address) === true,
      isExpected: host => options.isExpected?.(host) === true,
      isAuthorityPrivate: settings['certificates.trustFile'] !== '',
    })
    this.account = new AcmeAccount(options.context, {
      seal: options.seal,
      mayBeTestRestore: options.mayBeTestRestore,
      prepare: challenge => this.#publishChallenge(challenge),
      // Caddy takes the handshakes of TLS-ALPN-01 for its own.
      types: settings['http.behind'] === 'caddy' ? ['http-01'] : ['tls-alpn-01', 'http-01'],
      dns: this.#dns,
    })
  }

  /** Orders if this edge is responsible; otherwise requests the certificate of the responsible one. */
  async obtain(
    host: string,
    old: StoredCertificate | undefined,
    begin: StartOrder,
  ): Promise<StoredCertificate | undefined> {
    const { network, edgesOf, isPrivate, partners } = this.#options
    const edges = new Map(edgesOf(host).map(edge => [edge.peer, edge]))
    let failure: unknown
    // The next edges ask this one, so their errors only echo its own and would hide the cause.
    let ownFailure: unknown
    const ranked = this.rankedPeers(host)
    const orderers = isPrivate ? ranked : ranked.slice(0, orderersMax)
    const isLast = (peer: string): boolean => peer === network.overlay.peer && this.#handicap() !== undefined
    for (const peer of orderers.sort((a, b) => Number(isLast(a)) - Number(isLast(b)))) {
      try {
        if (peer === network.overlay.peer) return await this.#order(host, old, begin)
        const { certificate, isCutOff } = await this.#request(edges.get(peer)!, host)
        // An authority that has shortened its validity issues a replacement that ends sooner.
        const isNewer = !old || certificate.notAfter > old.notAfter || certificate.notBefore > old.notBefore
        if (isNewer) return certificate
        if (!isCutOff) return undefined
        failure = new Fault('net/unreachable', `edge ${edges.get(peer)!.address} cannot reach the authority`)
      } catch (error) {
        const isOfOther = peer !== network.overlay.peer && isFault(error)
        // A rejection is valid for all edges of a team. Another operator's may be due to their server or account.
        if (isOfOther && isPrivate) await this.account.adoptPause(host, error)
        const isUnwritten = !isOfOther && (isFault(error, 'store/full') || isFault(error, 'state/unwritten'))
        if (isUnwritten) this.#unwritten = { reason: error.message, endsAt: realClock.now() + unwrittenMs }
        // A refused account concerns only this edge. So does a firewall that refuses in place of the authority.
        const isOutage =
          isUnwritten ||
          isFault(error, 'net/unreachable') ||
          (!isOfOther && isFault(error) && (await this.account.outageOf(host)) !== undefined)
        // An edge that joined while the owner was down has no copy, and so refuses a mirrored host.
        const isFinal = !isOfOther || (isPrivate && !partners?.isMirrored(host))
        if (!isOutage && isFinal) throw isOfOther ? (ownFailure ?? error) : error
        if (!isOfOther) ownFailure = error
        failure = error
      }
    }
    throw ownFailure ?? failure ?? new Fault('net/unreachable', `no edge serves ${host}, this one included`)
  }

  /** Returns the edges in the order in which they are responsible for `host`. */
  rankedPeers(host: string): LiveEdge['peer'][] {
    const peers = this.#options.edgesOf(host).map(({ peer }) => peer)
    const named = this.#namedPeers(host)
    const ranked = rendezvous(recordKey(host), peers, peers.length)
    return ranked.sort((a, b) => Number(named.has(b)) - Number(named.has(a)))
  }

  /** Answers another edge, and tells it to try the next one if this one cannot order. */
  async share(
    host: string,
    manager: Pick<CertificateManager, 'findExact' | 'failureOf' | 'awaitsDns'>,
    waitMs: number,
  ): Promise<Uint8Array | undefined> {
    let outage = this.#handicap() ?? (await this.account.outageOf(host))
    // During an outage, this edge may itself be waiting for the one that asks.
    const found = await manager.findExact(host, outage === undefined ? waitMs : 0)
    if (found) return jsonMessage({ chain: found.chain, key: found.key, isCutOff: outage !== undefined })
    outage ??= this.#handicap() ?? (await this.account.outageOf(host))
    if (outage !== undefined) throw new Fault('net/unreachable', outage)
    const reason = manager.failureOf(host)
    if (reason === undefined) return undefined
    const details = { pause: this.account.pauseOf(host), awaitsDns: manager.awaitsDns(host) }
    throw new Fault('certificate/refused', reason, { details })
  }

  /**
   * Both sides of a partition order, and the other one may have got the certificate. Its record alone does not count,
   * because each failed request for the certificate would lead to a further order.
   */
  async isIssuedElsewhere(host: string): Promise<boolean> {
    const records = await this.#recordsOf(host).catch(withoutFault)
    return (await this.#fetchIssued(records ?? [], host)) !== undefined
  }

  /** Whether an edge that may have failed a challenge has left DNS. Each edge counts once, however often it returns. */
  hasLostEdge(host: string): boolean {
    const before = this.#namedAtFailure.get(host)
    if (before === undefined) return false
    const remaining = before.intersection(this.#namedPeers(host))
    this.#namedAtFailure.set(host, remaining)
    return remaining.size < before.size
  }

  #handicap(): string | undefined {
    const { reason, endsAt = 0 } = this.#unwritten ?? {}
    return this.#options.handicap?.() ?? (realClock.now() < endsAt ? reason : undefined)
  }

  #namedPeers(host: string): ReadonlySet<string> {
    return new Set(this.#options.namedFor(host).map(({ peer }) => peer))
  }

  /** Answers TLS-ALPN-01, for orders of any edge. */
  async tlsChallenge(host: string): Promise<Certificate | undefined> {
    const keyAuthorization = await this.#challengeOf(host, () => true)
    if (keyAuthorization === undefined) return undefined
    return challengeCertificate({ host, keyAuthorization }, Date.now())
  }

  /** Answers HTTP-01, for orders of any edge. */
  httpChallenge(host: string, token: string): Promise<string | undefined> {
    return this.#challengeOf(host, text => text.startsWith(`${token}.`))
  }

  /** Returns the key authorizations of the orders of all edges of this network. */
  async pendingChallenges(host: string): Promise<readonly string[]> {
    const own = this.#challenges.get(host)
    return own === undefined ? this.#challengesOfOthers(host) : [own]
  }

  /** Returns the key authorization for `host`, of our own order, that of another edge, or that of a partner. */
  async #challengeOf(
    host: string,
    matches: (keyAuthorization: string) => boolean,
  ): Promise<string | undefined> {
    const own = this.#challenges.get(host)
    const isOwn = own !== undefined && matches(own)
    const found = isOwn
      ? own
      : ((await this.#challengesOfOthers(host)).find(matches) ??
        (await this.#options.partners?.challengesFor(host))?.find(matches))
    if (found !== undefined)
      this.#options.context.meter.count(isOwn ? 'certificates.shown' : 'certificates.shownForOthers')
    return found
  }

  /** Returns the records of the edges that DNS may name for `host`. The records of others are ignored. */
  async #recordsOf(host: string): Promise<readonly EdgeRecord[]> {
    const { network, edgesOf } = this.#options
    const { overlay } = network
    const edges = new Map(edgesOf(host).map(edge => [edge.peer, edge]))
    return (await overlay.records.get(recordKey(host))).flatMap(({ publisher, value }) => {
      const edge = publisher === overlay.peer ? undefined : edges.get(publisher)
      return edge === undefined ? [] : { edge, text: decodeCertificate(value) }
    })
  }

  /** Returns the key authorizations for the orders of other edges. */
  async #challengesOfOthers(host: string): Promise<readonly string[]> {
    return (await this.#recordsOf(host)).flatMap(({ text }) => (text === issuedMark ? [] : text))
  }

  /** Removes our record of `host`. Never rejects. */
  async withdraw(host: string): Promise<void> {
    try {
      await this.#options.network.overlay.records.withdraw(recordKey(host))
    } catch (error) {
      this.#options.context.log.warn({ host, what: String(error) }, 'withdrawing a certificate record failed')
    }
  }

  /** Orders a certificate, unless another edge is ordering it or has one already. */
  async #order(
    host: string,
    old: StoredCertificate | undefined,
    begin: StartOrder,
  ): Promise<StoredCertificate> {
    const { records } = this.#options.network.overlay
    const published = await this.#recordsOf(host)
    if (published.some(({ text }) => text !== issuedMark))
      throw new Fault('certificate/refused', `another edge is ordering ${host}`)
    const issued = old === undefined ? await this.#fetchIssued(published, host) : undefined
    if (issued !== undefined) return issued
    const named = this.#namedPeers(host)
    try {
      const certificate = await this.account.order(host, old, begin)
      this.#namedAtFailure.delete(host)
      await records.publish(recordKey(host), encodeCertificate(issuedMark), dayMs)
      return certificate
    } catch (error) {
      if (!this.#namedAtFailure.has(host)) this.#namedAtFailure.set(host, named)
      await this.withdraw(host)
      throw error
    }
  }

  async #fetchIssued(records: readonly EdgeRecord[], host: string): Promise<StoredCertificate | undefined> {
    for (const { edge, text } of records) {
      const found = text === issuedMark && (await this.fetchFrom(edge, host).catch(withoutFault))
      if (found) return found
    }
    return undefined
  }

  async #publishChallenge({ type, host, keyAuthorization }: Challenge): Promise<() => void> {
    const { context, network, dnsChallenges } = this.#options
    if (type !== 'dns-01') this.#challenges.set(host, keyAuthorization)
    await network.overlay.records.publish(
      recordKey(host),
      encodeCertificate(keyAuthorization),
      challengeTtlMs,
    )
    if (type === 'dns-01') {
      const isOfSuffix = host.endsWith(`.${context.settings['edge.suffix']}`)
      const hasAlias = host.startsWith('*.')
        ? !isOfSuffix && (await this.#dns.inspect(host)).hasAlias === true
        : !this.#options.isExpected?.(host)
      await dnsChallenges.publish(host, keyAuthorization, hasAlias)
    }
    return () => void this.#challenges.delete(host)
  }

  async fetchFrom(edge: LiveEdge, host: string): Promise<StoredCertificate> {
    return (await this.#request(edge, host)).certificate
  }

  async #request(edge: LiveEdge, host: string) {
    const bytes = await this.#options.requestFrom(edge, host)
    try {
      const shared = readJsonMessage(sharedCertificate, bytes, 'the certificate')
      return { certificate: currentCertificate(host, shared), isCutOff: shared.isCutOff }
    } catch (cause) {
      const what = `edge ${edge.address} returned no valid certificate for ${host}`
      throw new Fault('certificate/refused', what, { cause })
    }
  }
}

const sharedCertificate = v.object({ chain: v.string(), key: v.string(), isCutOff: v.optional(v.boolean()) })

/** Keys cannot contain an asterisk, and hosts no underscore. */
const recordKey = (host: string): string => `certificate/${host.replace('*', '_')}`
