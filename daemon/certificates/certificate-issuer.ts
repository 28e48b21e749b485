// Gets certificates: orders them from an authority, or requests them from the edge that ordered them.
//
// Edges agree by rendezvous hashing which of them orders for a name. The record `certificate/<host>` in the P-Grid
// contains the challenge during an order, so that any edge can answer the authority, and afterwards says that its
// publisher has a certificate: an edge that is responsible later requests that one before it orders another. This file
// loads a large X.509 library, so it is imported only on demand.

import { createPrivateKey, type KeyObject } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { createSession, type Session } from '../../edge/acme/acme-session.ts'
import type { EarlierOrder, StoredCertificate } from '../../edge/acme/certificate-manager.ts'
import { openAcmeTransport } from '../../edge/acme/io/acme-http-client.ts'
import { thumbprint } from '../../edge/acme/jws.ts'
import type { Challenge } from '../../edge/acme/order-certificate.ts'
import { type RenewalProposal, requestProposal } from '../../edge/acme/renewal.ts'
import { challengeCertificate, createKey, keyMatches, parseCertificate } from '../../edge/acme/x509.ts'
import { decodeCertificate, encodeCertificate } from '../../overlay/records/value-formats.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { EncryptedFiles } from '../io/encrypted-files.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import { AcmeOrders } from './acme-order-journal.ts'
import type { DnsChallenges } from './dns-challenges.ts'

/** This many edges are tried. The first reachable one orders. */
const orderersMax = 3
const totalMs = 120_000
/** No order lasts longer, so the record of an edge that crashed during an order blocks nobody for long. */
const challengeTtlMs = 2 * totalMs
/** The record contains this instead of a challenge once its publisher has the certificate. */
const issuedMark = ''
const dayMs = 24 * 3_600_000
const accountName = 'account'

export interface IssuerOptions {
  readonly context: EdgeContext
  readonly network: Network
  /** These files hold the account and the certificates. */
  readonly files: EncryptedFiles
  /** These files hold the unfinished orders. */
  readonly journal: EncryptedFiles
  /** Requests the chain and the key of `host` from another edge. */
  readonly requestFrom: (edge: LiveEdge, host: string) => Promise<Uint8Array>
  /** Returns the live edges that DNS may name for `host`. */
  readonly edgesOf: (host: string) => readonly LiveEdge[]
  readonly dnsChallenges: Pick<DnsChallenges, 'publish'>
}

export class CertificateIssuer {
  readonly #options: IssuerOptions
  #sessions: ReadonlyMap<string, Session> = new Map()
  #orders: AcmeOrders | undefined
  #close = (): void => {}
  /** Holds the challenge of each own order, by host. */
  readonly #challenges = new Map<string, string>()

  constructor(options: IssuerOptions) {
    this.#options = options
  }

  /** Loads the account, which the first start creates, and returns certificates and orders of earlier runs. */
  async open(): Promise<{ certificates: readonly StoredCertificate[]; attempts: readonly EarlierOrder[] }> {
    const { settings, log } = this.#options.context
    const stored = await this.#options.files.read()
    const accountKey = await this.#account(stored.get(accountName))
    const trustFile = settings['certificates.trustFile']
    const authorities = trustFile === '' ? undefined : await readTrust(trustFile)
    const transport = openAcmeTransport(authorities === undefined ? {} : { authorities })
    this.#close = () => transport.close()
    const contact = settings['certificates.contact']
    const [kid, hmacKey] = settings['certificates.externalAccount'].split(':')
    this.#sessions = new Map(
      settings['certificates.authority'].split(',').map(directoryUrl => [
        directoryUrl,
        createSession({
          directoryUrl,
          accountKey,
          send: transport.request,
          contact: contact === '' ? [] : [contact],
          ...(kid && hmacKey && { external: { kid, hmacKey } }),
          now: Date.now,
        }),
      ]),
    )
    this.#orders = new AcmeOrders({
      sessions: this.#sessions,
      journal: this.#options.journal,
      thumbprint: thumbprint(accountKey),
      totalMs,
      prepare: challenge => this.#publishChallenge(challenge),
      types: ['tls-alpn-01', 'http-01'],
    })
    const found: StoredCertificate[] = []
    for (const [host, value] of stored) {
      if (host === accountName) continue
      try {
        found.push(this.#parse(host, value))
      } catch (error) {
        log.warn({ host, what: String(error) }, 'a stored certificate is ignored')
      }
    }
    return { certificates: found, attempts: await this.#orders.open() }
  }

  close(): void {
    this.#close()
  }

  /** Orders if this edge is responsible; otherwise requests the certificate of the responsible one. */
  async obtain(
    host: string,
    old: StoredCertificate | undefined,
    begin: () => void,
  ): Promise<StoredCertificate | undefined> {
    const { network, edgesOf } = this.#options
    const edges = new Map(edgesOf(host).map(edge => [edge.peer, edge]))
    let failure: unknown
    for (const peer of rendezvous(recordKey(host), [...edges.keys()], orderersMax)) {
      try {
        if (peer === network.overlay.peer) return await this.#order(host, old, begin)
        const certificate = await this.#fetchFrom(edges.get(peer)!, host)
        return old === undefined || certificate.notAfter > old.notAfter ? certificate : undefined
      } catch (error) {
        // Only unreachable edges are skipped. A rejection is valid for all.
        if (!isFault(error, 'net/unreachable')) throw error
        failure = error
      }
    }
    throw failure ?? new Fault('net/unreachable', `no edge serves ${host}, this one included`)
  }

  /** Asks the authorities in turn when the certificate should be renewed. */
  async proposalFor({ certId }: StoredCertificate): Promise<RenewalProposal | undefined> {
    for (const session of this.#sessions.values()) {
      const proposal = await requestProposal(session, certId, Date.now)
      if (proposal !== undefined) return proposal
    }
    return undefined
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

  /** Returns the key authorization for `host`, of our own order or that of another edge. */
  async #challengeOf(
    host: string,
    matches: (keyAuthorization: string) => boolean,
  ): Promise<string | undefined> {
    const own = this.#challenges.get(host)
    const isOwn = own !== undefined && matches(own)
    const found = isOwn ? own : (await this.#challengesOfOthers(host)).find(matches)
    if (found !== undefined)
      this.#options.context.meter.count(isOwn ? 'certificates.shown' : 'certificates.shownForOthers')
    return found
  }

  /** Returns the records of the edges that DNS may name for `host`. The records of others are ignored. */
  async #recordsOf(host: string): Promise<readonly { edge: LiveEdge; text: string }[]> {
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
    begin: () => void,
  ): Promise<StoredCertificate> {
    const { records } = this.#options.network.overlay
    const published = await this.#recordsOf(host)
    if (published.some(({ text }) => text !== issuedMark))
      throw new Fault('certificate/refused', `another edge is ordering ${host}`)
    for (const { edge } of old === undefined ? published : []) {
      try {
        return await this.#fetchFrom(edge, host)
      } catch (error) {
        if (!isFault(error)) throw error
      }
    }
    try {
      const issue = await this.#orders!.obtain(host, old?.certId, begin)
      const certificate = requireCurrent(this.#parse(host, issue))
      this.#options.context.log.info({ host }, 'a certificate is issued')
      await records.publish(recordKey(host), encodeCertificate(issuedMark), dayMs)
      return certificate
    } catch (error) {
      await this.withdraw(host)
      throw error
    }
  }

  async #publishChallenge({ type, host, keyAuthorization }: Challenge): Promise<() => void> {
    const { network, dnsChallenges } = this.#options
    if (type !== 'dns-01') this.#challenges.set(host, keyAuthorization)
    await network.overlay.records.publish(
      recordKey(host),
      encodeCertificate(keyAuthorization),
      challengeTtlMs,
    )
    if (type === 'dns-01') await dnsChallenges.publish(host, keyAuthorization)
    return () => void this.#challenges.delete(host)
  }

  async #fetchFrom(edge: LiveEdge, host: string): Promise<StoredCertificate> {
    const text = fromUtf8(await this.#options.requestFrom(edge, host))
    try {
      return requireCurrent(this.#parse(host, JSON.parse(text ?? '')))
    } catch (cause) {
      const what = `edge ${edge.address} returned no valid certificate for ${host}`
      throw new Fault('certificate/refused', what, { cause })
    }
  }

  /** Stores a certificate and ends its order in the journal. Faults: `config/unreadable`. */
  async store({ host, chain, key }: StoredCertificate): Promise<void> {
    await this.#options.files.write(host, { chain, key })
    await this.#orders!.stored(host)
  }

  /** Never rejects. */
  async remove(host: string): Promise<void> {
    try {
      await this.#options.files.remove(host)
      await this.#orders!.remove(host)
    } catch (error) {
      this.#options.context.log.warn({ host, what: `${error}` }, 'removing a certificate failed')
    }
    await this.withdraw(host)
  }

  /** Requires a certificate for `host` with its key. Fault `certificate/refused`. */
  #parse(host: string, value: unknown): StoredCertificate {
    const { chain, key } = value as { chain: string; key: string }
    const { names, notBefore, notAfter, certId } = parseCertificate(`${chain}`)
    if (!names.includes(host) || !keyMatches(`${chain}`, `${key}`))
      throw new Fault('certificate/refused', `the certificate is not for ${host} or does not match its key`)
    return { host, chain, key, notBefore, notAfter, certId }
  }

  async #account(stored: unknown): Promise<KeyObject> {
    const known = (stored as { key?: unknown } | undefined)?.key
    if (typeof known === 'string') return createPrivateKey(known)
    const key = await createKey()
    await this.#options.files.write(accountName, { key })
    return createPrivateKey(key)
  }
}

/** A new certificate must not be expired. Stored ones may only seem so, until a wrong clock is corrected. */
function requireCurrent(certificate: StoredCertificate): StoredCertificate {
  if (certificate.notAfter > Date.now()) return certificate
  const end = new Date(certificate.notAfter).toISOString()
  throw new Fault('certificate/refused', `a certificate for ${certificate.host} that ended ${end}`, {
    hint: 'If it was issued just now, correct the clock of this machine.',
  })
}

async function readTrust(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8')
  } catch (cause) {
    throw new Fault('config/unreadable', `certificates.trustFile ${file}`, { cause })
  }
}

/** Keys cannot contain an asterisk, and hosts no underscore. */
const recordKey = (host: string): string => `certificate/${host.replace('*', '_')}`
