// Partners: two private networks keep each other's zones and static sites online (docs/design/backups.md).
//
//   owner: plan ─► offers, signed zones, page checks ─► host: copies ─► table ─► DNS and HTTP

import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { chunksOf } from '../../../edge/semantics/body.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { BaseHost } from '../../../services/host.ts'
import { outagePrefix, type Partner, type PartnerEdge, partnerApi } from '../../../services/partners/api.ts'
import { askAny, callPartner, type PartnerWire } from '../../../services/partners/partner-wire.ts'
import type { Partnerships } from '../../../services/partners/partnerships.ts'
import type { PartnerCallers, Standby } from '../../../services/partners/standby.ts'
import { type BackupParts, Backups } from './backups/backups.ts'
import { HostSide, type HostSideOptions } from './host-side.ts'
import { OwnerSide, type OwnerSideOptions } from './owner-side.ts'

export type PartnersOptions = Pick<OwnerSideOptions, 'host' | 'partnerships' | 'own' | 'store' | 'wire'> &
  Pick<HostSideOptions, 'tell' | 'table'> & { readonly backups?: BackupParts | undefined }

/** A lagging copy or a first certificate usually takes less. */
const problemAfterMs = 45_000
const challengeMs = 2000
const challengesMax = 16

export class Partners implements Standby {
  readonly hosting: HostSide
  readonly owning: OwnerSide
  readonly #host: BaseHost
  readonly #own: PartnersOptions['own']
  readonly #wire: PartnerWire
  readonly #partnerships: Partnerships
  readonly #backups: Backups | undefined
  readonly #asking = createSingleFlight<readonly string[]>()
  /** By partnership and subject. */
  #troubledSince = new Map<string, number>()

  private constructor(options: PartnersOptions, hosting: HostSide) {
    const { host, partnerships } = options
    this.#host = host
    this.#own = options.own
    this.#wire = options.wire
    this.#partnerships = partnerships
    this.hosting = hosting
    this.owning = new OwnerSide({
      ...options,
      ownerEdges: () => hosting.ownerEdges(),
      isInCharge: () => isInCharge(host),
      sendsState: owned => this.#backups?.isStalled(owned) === false,
    })
    this.#backups =
      options.backups &&
      new Backups({
        ...options,
        ...options.backups,
        isInCharge: () => isInCharge(host),
        isReady: options.own.isReady,
        offerOf: id => hosting.offerOf(id),
        bytesOfCopies: hosted => hosting.describe(hosted).used?.diskBytes ?? 0,
      })
    partnerships.every(2000, 'reporting the problems of partners', async () => this.#report())
  }

  static async open(options: PartnersOptions): Promise<Partners> {
    const { host, partnerships } = options
    for (const [id, date] of Object.entries(options.backups?.restoredFrom ?? {})) {
      const oldest = Math.min(date, ...partnerships.list(id, 'restored from').map(Number))
      await partnerships.setList(id, 'restored from', [`${oldest}`]).catch(withoutFault)
    }
    const hosting = await HostSide.open({ ...options, isInCharge: () => isInCharge(host) })
    return new Partners(options, hosting)
  }

  get hasOutdatedPartner(): boolean {
    return this.owning.hasUnreachedPartner || (isInCharge(this.#host) && this.#backups?.isAnyStalled === true)
  }

  isMirrored(host: string): boolean {
    return this.hosting.table.labelOf(host) !== undefined
  }

  /** Whether an address belongs to an edge of a partner, at which a certificate authority may arrive. */
  isPartnerAddress(address: string): boolean {
    const edges = [...this.owning.hostEdges(), ...this.hosting.ownerEdges()]
    return edges.some(edge => edge.address === address || edge.ipv6 === address)
  }

  /** Returns the key authorizations of the orders that standbys have placed, because DNS leads the authority here. */
  challengesFor(host: string): Promise<readonly string[]> {
    const call = { params: { host }, timeoutMs: challengeMs }
    const askOne = async (edges: readonly PartnerEdge[]): Promise<readonly string[]> => {
      const asking = askAny(edges, edge => callPartner(this.#wire, edge, partnerApi.challenges, call))
      return (await asking.catch(withoutFault))?.challenges ?? []
    }
    return this.#asking.join(host, async () =>
      (await Promise.all(this.owning.edgesFor(host).map(askOne))).flat(),
    )
  }

  routes({ administrators, publishers, challengesOf }: PartnerCallers): Routes {
    const { hosting, owning } = this
    const partnerships = this.#partnerships
    const inCharge: PartnerCallers['administrators'] = {
      caller: 'member',
      check: async request => {
        const account = await administrators.check(request)
        if (!isInCharge(this.#host)) throw new Fault('net/unreachable', 'another edge talks to the partners')
        return account
      },
    }
    return {
      ...hosting.routes(),
      ...this.#backups?.routes(inCharge),
      ...serve(partnerApi.list, inCharge, async () => {
        if (!partnerships.isIntact())
          throw new Fault('net/unreachable', 'the list of partners is damaged here')
        await Promise.all([
          ...partnerships.owned().map(owned => owning.refreshed(owned)),
          this.#backups?.refresh(),
        ])
        return { partners: await Promise.all(this.#list().map(one => this.#backups?.withBackup(one) ?? one)) }
      }),
      ...serve(partnerApi.invite, inCharge, ({ body }) => hosting.invite(body.quota)),
      ...serve(partnerApi.setQuota, inCharge, ({ body }) => hosting.setQuota(body.partner, body.quota)),
      ...serve(partnerApi.add, inCharge, ({ body }) => owning.add(body)),
      ...serve(partnerApi.remove, inCharge, ({ body }) => {
        const found = partnerships.find(body.partner, [...partnerships.hosted(), ...partnerships.owned()])
        return found.type === 'host' ? hosting.remove(found) : owning.remove(found)
      }),
      ...serve(partnerApi.fetchNewer, inCharge, async ({ body }) => ({
        content: await owning.fetchNewer(body.partner, body.item),
      })),
      ...serve(partnerApi.settle, inCharge, async ({ body }) => {
        await owning.settle(body.partner, body.item)
        return {}
      }),
      ...serve(partnerApi.prepare, publishers, async ({ params, caller }) => ({
        ...(await owning.withdraw(params.name, caller.grant.root)),
        ...(this.hasOutdatedPartner && { hasOutdatedPartner: true }),
      })),
      ...serve(partnerApi.offeredBlock, async ({ params, query }) =>
        chunksOf(await owning.offeredBlock(params.site, parseCid(params.cid), query.note)),
      ),
      ...serve(partnerApi.ready, () => ({ isReady: this.#own.isReady() })),
      ...serve(partnerApi.challenges, async ({ params: { host } }) => {
        return { challenges: this.isMirrored(host) ? (await challengesOf(host)).slice(0, challengesMax) : [] }
      }),
    }
  }

  /** A removed partnership is listed for as long as something remains to be done. */
  #list(): Partner[] {
    const hosted = this.#partnerships
      .hosted()
      .flatMap(one => (one.isRemoved ? [] : this.hosting.describe(one)))
    const owned = this.#partnerships.owned().flatMap(one => {
      const partner = this.owning.describe(one)
      return one.isRemoved && partner.registrar.length + partner.problems.length === 0 ? [] : partner
    })
    return [...owned, ...hosted]
  }

  #report(): void {
    const now = this.#host.clock.now()
    const partners = isInCharge(this.#host) ? this.#list() : []
    const troubled = partners
      .flatMap(one => [one, ...this.#backupSubjects(one)])
      .map(partner => ({ ...partner, key: `${partner.role} ${partner.id} ${partner.name}` }))
      .filter(
        ({ problems, state, registrar }) =>
          problems.length > 0 || (state === 'ended' && registrar.length > 0),
      )
    this.#troubledSince = new Map(troubled.map(({ key }) => [key, this.#troubledSince.get(key) ?? now]))
    const findings = troubled.flatMap(({ key, name, state, problems, registrar, copies, heardAt = 0 }) => {
      const isCertain =
        state === 'ended' || state === 'owner-down' || copies.some(copy => copy.state === 'newer')
      if (!isCertain && now - this.#troubledSince.get(key)! < problemAfterMs) return []
      const causes = problems.length > 0 ? problems : [`the former partner ${name} is still a name server`]
      const removal = state === 'ended' ? registrar.slice(0, 3) : []
      const hint = [...removal, '`inxt partner list` shows the details.'].join(' ')
      const isUrgent = state === 'owner-down' && this.#host.date() - heardAt > problemAfterMs
      return causes.map(cause => ({ subject: isUrgent ? outagePrefix + name : name, cause, hint, isUrgent }))
    })
    const owned = partners.filter(({ role }) => role === 'owner')
    this.#host.setProblem('partner', [...findings, ...owned.flatMap(one => this.#registrarFindings(one))])
  }

  /** Only a new subject causes a notification, so a lasting problem of the backups must not have that of the copies. */
  #backupSubjects(partner: Partner): Partner[] {
    const rest = { ...partner, copies: [], registrar: [] }
    const problem = this.#backups?.stateAt(partner)?.problem
    return [
      { ...rest, name: `backup at ${partner.name}`, problems: problem === undefined ? [] : [problem] },
      { ...rest, name: `key for ${partner.name}`, problems: this.#backups?.exposureOf(partner) ?? [] },
    ]
  }

  #registrarFindings(partner: Partner) {
    return this.owning.undelegated(partner).map(domain => ({
      subject: domain,
      cause: `the registrar of ${domain} lacks the name server ${partner.nameServer} of its partner`,
      hint: `Add ${partner.nameServer} at the registrar, beside your own. \`inxt partner list\` checks it again.`,
    }))
  }
}

/** One edge talks to the partners, so that they get one version of each zone. */
function isInCharge({ peers }: BaseHost): boolean {
  const live = peers.live()
  return live.some(({ peer }) => peer === peers.self) && live.every(({ peer }) => peer >= peers.self)
}
