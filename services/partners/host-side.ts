// The side of a team that offers space: its invitations, the routes for owners, and what its edge serves for them.

import * as v from 'valibot'
import { type Holdings, type Partner, type PartnerWebhook, partnerApi } from '../../base/api/partners.ts'
import { sizeText } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { StateFile } from '../../base/io/state-file.ts'
import { pairHosts } from '../../base/name-server-pair.ts'
import { dayOf } from '../../base/usage.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { type CallerCheck, serve } from '../../edge/serve-route.ts'
import type { BaseHost } from '../host.ts'
import type { CopyStore } from './copy-store.ts'
import { HeldCopies, heldZone, isWithinDomain, savedCopies } from './held-copies.ts'
import { Mirror, savedContact } from './mirror.ts'
import { MirrorTable } from './mirror-table.ts'
import { deriveSeed, idOfInvitation, invitationText, PartnerKey } from './partner-key.ts'
import { type PartnerWire, partnerEdgesOf } from './partner-wire.ts'
import type { Hosted, Partnerships } from './partnerships.ts'

export interface OwnerNews {
  readonly owner: string
  readonly isDown: boolean
}

export interface HostSideOptions {
  readonly host: BaseHost
  readonly partnerships: Partnerships
  readonly store: CopyStore
  readonly wire: PartnerWire
  /** Whether this edge acts for its team. */
  readonly isInCharge: () => boolean
  /** Returns whether the webhook has taken the message. */
  readonly tell: (webhook: PartnerWebhook, news: OwnerNews) => Promise<boolean>
}

const sitesFile = v.object({
  version: v.literal(1),
  owners: v.array(v.tuple([v.string(), savedCopies, savedContact])),
})
const zonesFile = v.object({ version: v.literal(1), zones: v.array(v.tuple([v.string(), heldZone])) })

const invitationMs = 7 * 86_400_000
const shareTrafficMs = 30_000
/** A restart of the owner's edge is no news. */
const reportAfterMs = 30_000
const reportAgainMs = 60_000

export class HostSide {
  readonly table = new MirrorTable()
  readonly #options: HostSideOptions
  readonly #mirrors = new Map<string, Mirror>()
  /** By partnership, the bytes that the table of statements does not have yet. */
  readonly #unshared = new Map<string, number>()
  /** Tasks that are running, as their kind and partnership. */
  readonly #running = new Set<string>()
  readonly #reportAt = new Map<string, number>()
  #files!: Record<'zones' | 'sites', StateFile<unknown>>

  private constructor(options: HostSideOptions) {
    this.#options = options
  }

  static async open(options: HostSideOptions): Promise<HostSide> {
    const { host } = options
    const side = new HostSide(options)
    const mirrors = () => [...side.#mirrors]
    const zones = await host.openStateFile('partner-zones.json', {
      parse: json => (v.is(zonesFile, json) ? json.zones : undefined),
      text() {
        const all = mirrors().flatMap(([id, { copies }]) =>
          [...copies.zones.values()].map(zone => [id, zone]),
        )
        return JSON.stringify({ version: 1, zones: all })
      },
    })
    const sites = await host.openStateFile('partner-sites.json', {
      parse: json => (v.is(sitesFile, json) ? json.owners : undefined),
      text() {
        const owners = mirrors().map(([id, { copies, contact }]) => [id, copies.saved(), contact])
        return JSON.stringify({ version: 1, owners })
      },
      // The URL of a webhook is a secret.
      mode: 0o600,
    })
    side.#files = { zones, sites }
    for (const [id, saved, contact] of sites.restored) {
      const own = zones.restored.filter(([of]) => of === id).map(([, zone]) => zone)
      side.#addMirror(id, saved, own, contact)
    }
    host.stack.defer(async () => {
      await side.#shareTraffic().catch(withoutFault)
      await Promise.all([zones.close(), sites.close()])
    })
    // A domain that the host has just added must not wait for the next round.
    host.peers.onChange(() => side.#update())
    host.every(1000, 'serving the copies of partners', async () => side.#round())
    host.every(shareTrafficMs, 'counting the traffic of partners', () =>
      side.#shareTraffic().catch(withoutFault),
    )
    side.#update()
    return side
  }

  async invite(quota: Hosted['quota']): Promise<{ id: string; invitation: string; expiresAt: number }> {
    const { host, partnerships } = this.#options
    const seed = deriveSeed(host.peers.sign, `invitation ${host.date()} ${host.random.next()}`)
    const key = new PartnerKey(seed)
    const id = idOfInvitation(key)
    const expiresAt = Math.floor(host.date()) + invitationMs
    await partnerships.put({ type: 'host', id, name: '', quota, invitationKey: key.peer, expiresAt })
    const edges = partnerEdgesOf(host.peers.registered())
    const invitation = invitationText({ name: host.settings['edge.suffix'], seed, edges, quota, expiresAt })
    return { id, invitation, expiresAt }
  }

  async remove(hosted: Hosted): Promise<Partner> {
    const { copies } = this.describe(hosted)
    const ended = { ...hosted, endedBy: hosted.endedBy ?? 'host', isRemoved: true } as const
    await this.#options.partnerships.put(ended)
    await this.#settle()
    const partner = this.describe(ended)
    const registrar = copies
      .filter(({ kind }) => kind === 'zone')
      .map(({ name }) => `${hosted.name} must remove the name server ${partner.nameServer} of ${name}.`)
    return { ...partner, registrar }
  }

  /** Counts what visitors got of a mirrored site. */
  countTraffic(label: string, bytes: number): void {
    const id = MirrorTable.partnershipOf(label)
    this.#unshared.set(id, (this.#unshared.get(id) ?? 0) + bytes)
  }

  /** Returns the edges of the owner of a mirrored host, unless they are down. */
  ownerEdgesOf(host: string) {
    const label = this.table.labelOf(host)
    const mirror = label === undefined ? undefined : this.#mirrors.get(MirrorTable.partnershipOf(label))
    return mirror === undefined || mirror.isOwnerDown ? [] : (mirror.copies.offer?.edges ?? [])
  }

  isOwnerAddress(address: string): boolean {
    return [...this.#mirrors.values()].some(({ copies }) =>
      copies.offer?.edges.some(edge => edge.address === address || edge.ipv6 === address),
    )
  }

  describe(hosted: Hosted): Partner {
    const { id, name, quota, endedBy } = hosted
    const mirror = endedBy === undefined ? this.#mirrors.get(id) : undefined
    const { zones, sites, used } = this.#holdingsOf(hosted)
    const stateOf = (refusal: string | undefined, isCurrent: boolean) =>
      refusal !== undefined ? ('refused' as const) : isCurrent ? ('current' as const) : ('behind' as const)
    const copies = [
      ...zones.map(({ name, held, refusal }) => ({
        kind: 'zone' as const,
        name,
        state: stateOf(refusal, held !== undefined && (mirror!.isOwnerDown || mirror!.isCurrent(name))),
        copiedAt: held?.at,
        validUntilAt: held?.validUntilAt,
        reason: refusal,
      })),
      ...sites.map(({ name, held, refusal }) => ({
        kind: 'site' as const,
        name,
        state: stateOf(refusal, held !== undefined && (mirror!.isOwnerDown || mirror!.isApproved(name))),
        copiedAt: held?.at,
        reason: refusal,
      })),
    ]
    const problems: string[] = []
    if (mirror?.isOwnerDown)
      problems.push(`all servers of ${name} are down, and only this team answers for it`)
    else if (mirror?.isOwnerSilent) problems.push(`${name} sends no updates, although its servers answer`)
    if (mirror !== undefined && this.#isOverTraffic(id))
      problems.push(`${name} has used its monthly traffic of ${sizeText(quota.trafficBytes)}`)
    let state: Partner['state'] = copies.every(copy => copy.state === 'current') ? 'current' : 'behind'
    if (mirror?.isOwnerSilent ?? true) state = mirror?.isOwnerDown ? 'owner-down' : 'unreachable'
    if (hosted.ownerKey === undefined) state = 'invited'
    if (endedBy !== undefined) state = 'ended'
    if (state === 'current' && problems.length > 0) state = 'behind'
    const nameServer = pairHosts(this.#options.host.settings['edge.suffix'])[0]!
    const { heardAt } = mirror?.contact ?? {}
    return {
      id,
      name,
      role: 'host',
      state,
      nameServer,
      quota,
      used,
      heardAt,
      copies,
      registrar: [],
      problems,
    }
  }

  routes(): Routes {
    const { partnerships, store } = this.#options
    const callers = (keyOf: (hosted: Hosted) => string | undefined): CallerCheck<'partner', Hosted> => ({
      caller: 'partner',
      check({ peer }) {
        const found = partnerships.hosted().find(one => peer !== undefined && keyOf(one) === peer)
        if (found !== undefined) return found
        throw new Fault('access/denied', 'this network knows no such partner or invitation', {
          hint: 'An invitation is valid for seven days. Ask for a new one.',
        })
      },
    })
    const owners = callers(({ ownerKey }) => ownerKey)
    return {
      ...serve(
        partnerApi.accept,
        callers(({ invitationKey }) => invitationKey),
        async ({ caller, body: { name, key } }) => {
          const hosted = this.#present(caller)
          if (hosted.endedBy !== undefined || (hosted.ownerKey ?? key) !== key)
            throw new Fault('access/denied', 'the invitation was used or revoked', {
              hint: 'Ask for a new one.',
            })
          await partnerships.put({ ...hosted, name, ownerKey: key })
          return {}
        },
      ),
      ...serve(partnerApi.sync, owners, async ({ caller, body: { offer, ends } }) => {
        const hosted = this.#present(caller)
        if (hosted.endedBy === undefined && ends) await partnerships.put({ ...hosted, endedBy: 'owner' })
        else if (hosted.endedBy === undefined && offer !== undefined) this.#mirrorOf(hosted).take(offer)
        await this.#settle()
        return this.#holdingsOf(this.#present(caller))
      }),
      ...serve(partnerApi.putZone, owners, async ({ caller, body }) => {
        this.#mirrorOf(caller).putZone(body)
        await this.#settle()
        return this.#holdingsOf(this.#present(caller))
      }),
      ...serve(partnerApi.zoneBackup, owners, ({ caller, params }) => {
        const backup = this.#mirrorOf(caller).copies.zones.get(params.domain)?.copy.backup
        if (backup === undefined) throw new Fault('content/missing', 'this edge has no copy of that zone')
        return { backup }
      }),
      ...serve(partnerApi.block, owners, async ({ caller, params }) => {
        const cid = parseCid(params.cid)
        const roots = [...this.#mirrorOf(caller).copies.sites.values()].map(({ root }) => root)
        if ((await store.sizeIn(cid, roots)) === undefined)
          throw new Fault('content/missing', 'no copy at this edge has that block')
        return streamOf(await store.blocksOf(cid)(cid))
      }),
    }
  }

  /** A partnership may have changed while the body of a request arrived. */
  #present(hosted: Hosted): Hosted {
    return this.#options.partnerships.hosted().find(({ id }) => id === hosted.id) ?? hosted
  }

  #hostedOf(id: string): Hosted | undefined {
    return this.#options.partnerships.hosted().find(one => one.id === id)
  }

  /** Fault access/denied. */
  #mirrorOf(hosted: Hosted): Mirror {
    if (this.#present(hosted).endedBy !== undefined)
      throw new Fault('access/denied', 'the partnership has ended')
    return this.#mirrors.get(hosted.id) ?? this.#addMirror(hosted.id)
  }

  #addMirror(
    id: string,
    saved?: v.InferOutput<typeof savedCopies>,
    zones?: readonly v.InferOutput<typeof heldZone>[],
    contact?: v.InferOutput<typeof savedContact>,
  ): Mirror {
    const { host, store, wire } = this.#options
    const copies = new HeldCopies(
      {
        host,
        store,
        wire,
        diskBytes: () => this.#hostedOf(id)?.quota.diskBytes ?? 0,
        conflictOf: domain => this.#conflictOf(id, domain),
        onChange: what => {
          this.#files[what].write()
          // The store deletes a version only when nothing refers to it.
          this.table.setRoots([...this.#mirrors.values()].flatMap(one => [...one.copies.sites.values()]))
        },
      },
      saved,
      zones,
    )
    const terms = { host, wire, isOverTraffic: () => this.#isOverTraffic(id) }
    const mirror = new Mirror({ ...terms, onChange: () => this.#files.sites.write() }, copies, contact)
    this.#mirrors.set(id, mirror)
    return mirror
  }

  /** A zone above one of the host would answer for its DS records, and one below would hide its hosts. */
  #conflictOf(id: string, domain: string): string | undefined {
    const { settings, registry } = this.#options.host
    const overlaps = (other: string): boolean =>
      other !== '' && (isWithinDomain(domain, other) || isWithinDomain(other, domain))
    const own = [
      settings['edge.suffix'],
      settings['gateway.domain'],
      ...registry.claims().map(({ name }) => name),
    ]
    const ofOthers = [...this.#mirrors].flatMap(([other, { copies }]) =>
      other === id ? [] : [...copies.zones.keys()],
    )
    // A numeric last label could make a host that is the address of an edge.
    const isTaken = !/\.[a-z][^.]*$/.test(domain) || own.some(overlaps) || ofOthers.some(overlaps)
    return isTaken ? 'the host serves this name, or one above or below it' : undefined
  }

  #holdingsOf({ id, quota, endedBy }: Hosted): Holdings {
    const copies = endedBy === undefined ? this.#mirrors.get(id)?.copies : undefined
    return {
      isEnded: endedBy !== undefined,
      edges: partnerEdgesOf(this.#options.host.peers.registered()),
      quota,
      used: { diskBytes: copies?.bytes ?? 0, trafficBytes: this.#trafficOf(id) },
      ...(copies?.describe() ?? { zones: [], sites: [] }),
    }
  }

  get #month(): string {
    return dayOf(this.#options.host.date()).slice(0, 7)
  }

  #trafficOf(id: string): number {
    const shared = [...this.#options.partnerships.traffic(id, this.#month).values()]
    return shared.reduce((sum, bytes) => sum + bytes, this.#unshared.get(id) ?? 0)
  }

  #isOverTraffic(id: string): boolean {
    return this.#trafficOf(id) >= (this.#hostedOf(id)?.quota.trafficBytes ?? Number.POSITIVE_INFINITY)
  }

  async #shareTraffic(): Promise<void> {
    const { host, partnerships } = this.#options
    if (this.#unshared.size === 0 || !partnerships.isIntact()) return
    const [item, month] = [host.peers.self, this.#month]
    const rows = [...this.#unshared].map(([id, added]) => {
      const bytes = (partnerships.traffic(id, month).get(item) ?? 0) + added
      return { type: 'traffic', id, item, month, bytes } as const
    })
    this.#unshared.clear()
    await partnerships.put(...rows)
  }

  /** Resolves when the changes are in effect and on the disk. */
  async #settle(): Promise<void> {
    this.#update()
    await Promise.all([this.#files.zones.saved(), this.#files.sites.saved()])
  }

  #update(): void {
    for (const [id, { copies }] of this.#mirrors) {
      // A partnership that a damaged table lacks has not ended.
      if (this.#hostedOf(id)?.endedBy === undefined) copies.enforce()
      else copies.follow(undefined)
    }
    this.table.update(this.#mirrors)
  }

  #round(): void {
    this.#update()
    for (const [id, mirror] of this.#mirrors) {
      if (mirror.copies.isEmpty && !this.#running.has(`fetch ${id}`)) {
        this.#mirrors.delete(id)
        this.#files.sites.write()
        continue
      }
      this.#start(`fetch ${id}`, () => mirror.copies.work())
      this.#start(`probe ${id}`, () => mirror.probe())
      this.#start(`report ${id}`, () => this.#report(id, mirror))
      this.#files.sites.touch()
    }
  }

  #start(task: string, run: () => Promise<void>): void {
    if (this.#running.has(task)) return
    this.#running.add(task)
    run()
      .catch(withoutFault)
      .catch(err => this.#options.host.log.error({ err }, 'serving a partner failed because of a bug'))
      .finally(() => this.#running.delete(task))
  }

  async #report(id: string, { contact, copies }: Mirror): Promise<void> {
    const { host, tell, isInCharge } = this.#options
    const { downSinceAt, isReported = false } = contact
    const isDown = downSinceAt !== undefined && (isReported || host.date() - downSinceAt >= reportAfterMs)
    const webhook = copies.offer?.webhook
    if (isDown === isReported || host.clock.now() < (this.#reportAt.get(id) ?? 0)) return
    if (webhook !== undefined && isInCharge() && !host.mayBeTrial()) {
      const isTaken = await tell(webhook, { owner: this.#hostedOf(id)?.name ?? '', isDown })
      if (!isTaken) return void this.#reportAt.set(id, host.clock.now() + reportAgainMs)
    }
    contact.isReported = isDown
    this.#files.sites.write()
  }
}

async function* streamOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
