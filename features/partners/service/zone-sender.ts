// Signs the copies of an owner's zones, and sends them to the edges of one host.

import { hash } from 'node:crypto'
import { isFault } from '../../../base/fault.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { dayMs } from '../../../base/time-units.ts'
import { copyZone, createCopySigner } from '../../../resolver/changes/copy-zone.ts'
import type { OnlineSigner } from '../../../resolver/dnssec/online-signer.ts'
import type { BaseHost } from '../../../services/host.ts'
import { type Holdings, partnerApi, type ZoneCopy } from '../../../services/partners/api.ts'
import { itemKey } from '../../../services/partners/copy-notes.ts'
import type { PartnerKey } from '../../../services/partners/partner-key.ts'
import { callPartner, type PartnerWire } from '../../../services/partners/partner-wire.ts'
import type { Link } from './link.ts'
import type { OwnZone, Plan, PlannedZone } from './mirror-plan.ts'
import { contentOfZone, type SentCopies } from './sent-copies.ts'

interface ZoneSenderOptions {
  readonly host: Pick<BaseHost, 'clock' | 'date'>
  readonly wire: PartnerWire
  readonly key: PartnerKey
  readonly sent: SentCopies
  readonly plan: () => Plan
  readonly onAnswer: (link: Link, holdings: Holdings) => Promise<void>
}

const sendMs = 120_000
const retryMs = { unreachable: 5000, other: 30_000 }

export class ZoneSender {
  readonly #options: ZoneSenderOptions
  /** By domain. `terms` changes every day, and with the keys. */
  readonly #signers = new Map<string, { readonly terms: string; readonly signer: OnlineSigner | undefined }>()

  constructor(options: ZoneSenderOptions) {
    this.#options = options
  }

  /** Returns the digest that the copy at an edge should have. It changes every day, which renews the signatures. */
  digestOf({ fingerprint }: PlannedZone, { edge }: Link): string {
    return hash('sha256', `${fingerprint} ${edge.address} ${edge.ipv6} ${this.#day}`).slice(0, 32)
  }

  /** Sends the zones that an edge lacks. Calls for one edge must not overlap. */
  async sendDue(link: Link): Promise<void> {
    const { plan } = this.#options
    for (const { name } of plan().zones.filter(zone => this.#isDue(zone, link))) {
      // A site may have been withdrawn while the previous zone was sent.
      const zone = plan().zones.find(one => one.name === name)
      if (zone !== undefined && typeof zone.own !== 'string') await this.#send(zone, zone.own, link)
    }
  }

  get #day(): number {
    return Math.floor(this.#options.host.date() / dayMs)
  }

  #isDue(zone: PlannedZone, link: Link): boolean {
    const there = link.holdings?.zones.find(({ name }) => name === zone.name)
    if (typeof zone.own === 'string' || there === undefined || there.refusal !== undefined) return false
    const digest = this.digestOf(zone, link)
    if (there.held?.digest === digest) return false
    const last = link.deliveries.get(zone.name)
    if (last === undefined || last.retryAt <= this.#options.host.clock.now()) return true
    // A host that denies having a copy must not keep the owner busy with sending it.
    return last.failure === undefined && last.digest !== digest
  }

  async #send(zone: PlannedZone, own: OwnZone, link: Link): Promise<void> {
    const { host, wire, key, sent, onAnswer } = this.#options
    const { name } = zone
    const item = { kind: 'zone', name } as const
    const note = sent.noteFor(item, contentOfZone(own))
    if (note === undefined || sent.newer().has(itemKey(item))) return
    const digest = this.digestOf(zone, link)
    try {
      const body = { name, note, digest, ...(await this.#copyOf(zone, own, link)) }
      const holdings = await callPartner(wire, link.edge, partnerApi.putZone, {
        key,
        body,
        timeoutMs: sendMs,
      })
      link.deliveries.set(name, { digest, retryAt: host.clock.now() + retryMs.other })
      await onAnswer(link, holdings)
    } catch (error) {
      if (!isFault(error)) throw error
      const isUnanswered = error.code === 'net/unreachable'
      const pauseMs = isUnanswered ? retryMs.unreachable : retryMs.other
      const failure = printableText(error.message)
      link.deliveries.set(name, { digest, retryAt: host.clock.now() + pauseMs, failure, isUnanswered })
    }
  }

  async #copyOf(
    { name, sites }: PlannedZone,
    own: OwnZone,
    { edge }: Link,
  ): Promise<Pick<ZoneCopy, 'records' | 'sites' | 'backup'>> {
    const { host, key } = this.#options
    // A visitor may know the owner's port from a cached HTTPS record, so the host is used at the same one.
    const httpsPort = own.source.around.edges[0]?.httpsPort
    const copy = await runInSlices(
      copyZone(own.source, {
        edge: { ipv4: edge.address, ipv6: edge.ipv6 || undefined, httpsPort },
        sites,
        healthy: own.healthy,
        signer: this.#signerOf(name, own),
        nowS: Math.floor(host.date() / 1000),
      }),
    )
    const backup = JSON.stringify({ content: contentOfZone(own), sets: own.log.recordSets() })
    return { ...copy, backup: key.seal(`records ${name}`, backup) }
  }

  #signerOf(domain: string, { source, log }: OwnZone): OnlineSigner | undefined {
    const terms = `${this.#day} ${source.keys.length} ${log.settings.signing?.secrets.map(({ id }) => id)}`
    const known = this.#signers.get(domain)
    if (known?.terms === terms) return known.signer
    const signer = createCopySigner(source)
    this.#signers.set(domain, { terms, signer })
    return signer
  }
}
