// The side of a team that offers space, as its administrators and the rest of its edge use it.

import { Fault, withoutFault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import type { Offer, Partner, PartnerEdge } from '../../../services/partners/api.ts'
import { MirrorTable } from '../../../services/partners/mirror-table.ts'
import {
  deriveSeed,
  idOfInvitation,
  invitationText,
  PartnerKey,
} from '../../../services/partners/partner-key.ts'
import { partnerEdgesOf } from '../../../services/partners/partner-wire.ts'
import { type Hosted, invitationMs } from '../../../services/partners/partnerships.ts'
import { describeHosted } from './describe-hosted.ts'
import { HostedTraffic } from './hosted-traffic.ts'
import { Mirrors, type MirrorsOptions } from './mirrors.ts'
import { routesForOwners } from './routes-for-owners.ts'

export type HostSideOptions = Omit<MirrorsOptions, 'traffic'>

type Parts = MirrorsOptions & { readonly mirrors: Mirrors }

interface ChangedQuota {
  readonly diskBytes?: number | undefined
  readonly trafficBytes?: number | undefined
}

const shareTrafficMs = 30_000

export class HostSide {
  readonly table: MirrorTable
  readonly #parts: Parts

  private constructor(parts: Parts) {
    this.#parts = parts
    this.table = parts.mirrors.table
  }

  static async open(options: HostSideOptions): Promise<HostSide> {
    const { host, partnerships } = options
    const traffic = new HostedTraffic(host, partnerships)
    const share = () => traffic.share().catch(withoutFault)
    host.stack.defer(share)
    partnerships.every(shareTrafficMs, 'counting the traffic of partners', share)
    const mirrors = await Mirrors.open({ ...options, traffic })
    return new HostSide({ ...options, traffic, mirrors })
  }

  async invite(quota: Hosted['quota']): Promise<{ id: string; invitation: string; expiresAt: number }> {
    const { host, partnerships } = this.#parts
    requireUsable(quota)
    const seed = deriveSeed(host.peers.sign, `invitation ${host.date()} ${host.random.next()}`)
    const key = new PartnerKey(seed)
    const id = idOfInvitation(key)
    const expiresAt = Math.floor(host.date()) + invitationMs
    await partnerships.put({ type: 'host', id, name: '', quota, invitationKey: key.peer, expiresAt })
    const edges = partnerEdgesOf(host.peers.registered())
    const invitation = invitationText({ name: host.settings['edge.suffix'], seed, edges, quota, expiresAt })
    return { id, invitation, expiresAt }
  }

  /** Takes a name or an id. A lower disk quota deletes nothing, and applies to new copies. Fault input/invalid. */
  async setQuota(partner: string, changed: ChangedQuota): Promise<Partner> {
    const { partnerships, mirrors } = this.#parts
    const active = partnerships.hosted().filter(({ endedBy }) => endedBy === undefined)
    const hosted = partnerships.find(partner, active)
    const { diskBytes = hosted.quota.diskBytes, trafficBytes = hosted.quota.trafficBytes } = changed
    const next = { ...hosted, quota: { diskBytes, trafficBytes } }
    requireUsable(next.quota)
    await partnerships.put(next)
    await mirrors.settle()
    return this.describe(next)
  }

  async remove(hosted: Hosted): Promise<Partner> {
    const { copies } = this.describe(hosted)
    const ended = { ...hosted, endedBy: hosted.endedBy ?? 'host', isRemoved: true } as const
    await this.#parts.partnerships.put(ended)
    await this.#parts.mirrors.settle()
    const partner = this.describe(ended)
    const registrar = copies
      .filter(({ kind }) => kind === 'zone')
      .map(({ name }) => `${hosted.name} must remove the name server ${partner.nameServer} of ${name}.`)
    return { ...partner, registrar }
  }

  /** Counts what visitors got of a mirrored site. */
  countTraffic(label: string, bytes: number): void {
    this.#parts.traffic.add(MirrorTable.partnershipOf(label), bytes)
  }

  offerOf(id: string): Offer | undefined {
    return this.#parts.mirrors.get(id)?.copies.offer
  }

  ownerEdges(): PartnerEdge[] {
    return this.#parts.mirrors.all().flatMap(({ copies }) => copies.offer?.edges ?? [])
  }

  /** See `Mirrors.requireFree`. */
  requireFree(domain: string): void {
    this.#parts.mirrors.requireFree(domain)
  }

  describe(hosted: Hosted): Partner {
    return describeHosted(this.#parts, hosted)
  }

  routes(): Routes {
    return routesForOwners(this.#parts)
  }
}

function requireUsable({ diskBytes, trafficBytes }: Hosted['quota']): void {
  if (diskBytes > 0 && trafficBytes > 0) return
  throw new Fault(
    'input/invalid',
    `a quota of 0 for ${diskBytes > 0 ? 'traffic' : 'the disk'} allows nothing`,
    {
      hint: 'Use a size such as 2GiB. `inxt partner remove` ends a partnership.',
    },
  )
}
