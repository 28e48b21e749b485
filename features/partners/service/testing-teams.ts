// Two teams with one edge each, on a virtual clock: real zones, signatures, blocks and routes, without sockets.

import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import type { JsonRoute } from '../../../base/api/response.ts'
import { utf8 } from '../../../base/bytes.ts'
import { ClockHistory } from '../../../base/clock-history.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { addressText } from '../../../base/ip-address.ts'
import type { Block } from '../../../content/dag/block.ts'
import { formatCid, parseCid } from '../../../content/dag/cid.ts'
import { readFile } from '../../../content/dag/read-file.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import { buildFixture, getFrom, type Tree } from '../../../content/dag/testing-dags.ts'
import { walk } from '../../../content/dag/walk-blocks.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { date as epoch } from '../../../resolver/changes/testing-changes.ts'
import { surroundings, zoneKey } from '../../../resolver/changes/testing-surroundings.ts'
import { ZoneRecords } from '../../../resolver/changes/zone-records.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { dataOctets } from '../../../resolver/wire/rdata.ts'
import { createZoneLookup } from '../../../resolver/zone/look-up-name.ts'
import type { Host } from '../../../services/host.ts'
import { type Holdings, type Partner, partnerApi } from '../../../services/partners/api.ts'
import { MirrorTable } from '../../../services/partners/mirror-table.ts'
import {
  callPartner,
  type Page,
  type PageRequest,
  type PartnerWire,
  type WireRequest,
} from '../../../services/partners/partner-wire.ts'
import { Partnerships } from '../../../services/partners/partnerships.ts'
import { TestNetwork } from '../../../services/testing-host.ts'
import type { BackupParts } from './backups/backups.ts'
import type { CopyStore } from './copy-store.ts'
import type { OwnContent, OwnZone } from './mirror-plan.ts'
import type { OwnerNews } from './owner-alarms.ts'
import { Partners } from './partners.ts'

export const domain = 'example.com'

/** The block store of a team. Every stored version is pinned. */
class TestStore implements CopyStore {
  readonly blocks = new Map<string, Block>()
  readonly denied = new Set<string>()
  share = 0
  readonly #parts = new Map<string, Set<string>>()
  readonly #isNamed: (root: string) => boolean

  constructor(isNamed: (root: string) => boolean) {
    this.#isNamed = isNamed
  }

  blocksOf = () => getFrom(this.blocks)
  capacity = 1e9
  bytesMax = () => this.capacity
  isLost = () => false
  pinnedShare = () => this.share
  denies = (names: readonly string[], root = '') => [...names, root].some(one => this.denied.has(one))

  async sizeIn(cid: CID, roots: readonly string[]): Promise<number | undefined> {
    const isPart = roots.some(root => this.#parts.get(root)?.has(formatCid(cid)))
    return isPart ? this.blocks.get(formatCid(cid))?.bytes.length : undefined
  }

  keep(root: CID, cid: CID): void {
    this.#parts.set(
      formatCid(root),
      (this.#parts.get(formatCid(root)) ?? new Set<string>()).add(formatCid(cid)),
    )
  }

  async put(block: Block): Promise<void> {
    this.blocks.set(formatCid(block.cid), block)
  }

  async hold(root: CID): Promise<void> {
    const visit = (cid: CID): Promise<Uint8Array> => {
      this.keep(root, cid)
      return this.blocksOf()(cid)
    }
    await walk({ root, visit, blocksMax: 1000, windowBlocks: 1 })
  }

  async erase(root: string): Promise<void> {
    if (this.#isNamed(root)) return
    const parts = this.#parts.get(root) ?? []
    this.#parts.delete(root)
    for (const cid of parts)
      if (![...this.#parts.values()].some(other => other.has(cid))) this.blocks.delete(cid)
  }
}

export class Team {
  readonly network: TestNetwork
  /** A change takes effect at the next start. */
  address: string
  readonly suffix: string
  /** By label. */
  readonly roots = new Map<string, string>()
  deniedPath: string | undefined
  readonly withRules = new Set<string>()
  /** The rules of the site `shop`. */
  readonly rules: { id: string; rule: SiteRule }[] = []
  /** Addresses that fail their health checks. */
  readonly failing = new Set<string>()
  readonly store = new TestStore(root => [...this.roots.values(), ...this.table.roots].includes(root))
  /** What other teams have sent to this one. */
  readonly received: string[] = []
  readonly news: OwnerNews[] = []
  readonly challenges: string[] = []
  /** Domains besides `example.com`, none of which has a record log. */
  readonly otherZones = new Map<string, 'generated' | 'file' | 'waiting'>()
  /** Names of the timers that have started, and of the state files that were closed. */
  readonly timers: string[] = []
  readonly closedFiles: string[] = []
  log: ChangeLog | undefined
  nameServers: string[] = []
  problems: string[] = []
  subjects: string[] = []
  listedServers: ReadonlyMap<string, readonly string[]> = new Map()
  visits = 0
  /** The account that `call` acts for. */
  administrator = `0x${'a'.repeat(40)}`
  members!: ReturnType<Host['team']>
  partners!: Partners
  /** Takes effect at the next start. */
  backups: BackupParts | undefined
  clockErrorMs = 0
  isReady = true
  /** Whether its edge can build the zone. */
  hasZone = true
  /** Whether other teams reach its edge. */
  isReachable = true
  /** Stands for an owner that does not run this code, and checks no offer. */
  servesAnyBlock = false
  /** Changes the pages that its edge serves. */
  alter = (text: string): string => text
  /** Changes what its edge tells an owner of the copies. */
  misreport = (holdings: Holdings): Holdings => holdings
  readonly #world: World
  readonly #number: number
  #routes: Routes | undefined
  #zone: OwnZone | undefined

  /** With `sibling`, it is a further edge of that team, with content of its own. */
  constructor(world: World, number: number, sibling?: Team) {
    this.network = sibling?.network ?? new TestNetwork()
    this.#world = world
    this.#number = number
    this.address = `192.0.2.${number}`
    this.suffix = sibling?.suffix ?? `cdn.team${number}.org`
    this.network.trustsEdges = true
  }

  get table() {
    return this.partners.hosting.table
  }

  async start(): Promise<void> {
    const date = (): number => this.#world.date() + this.clockErrorMs
    const host: Host = Object.assign(
      this.network.start(this.#number, {
        settings: { 'edge.suffix': this.suffix, 'edge.address': this.address },
      }),
      {
        date,
        clockHistory: new ClockHistory(() => this.#world.date(), date),
        setProblem: (_: string, findings: readonly { subject: string; cause: string }[]) => {
          this.subjects = findings.map(({ subject }) => subject)
          this.problems = findings.map(({ cause }) => cause)
        },
      },
    )
    Object.assign(host.peers.registered().find(({ peer }) => peer === host.peers.self)!, {
      address: this.address,
    })
    this.members = host.team()
    const { every, openStateFile } = host
    const recorders: Pick<Host, 'every' | 'openStateFile'> = {
      every: (intervalMs, what, task) => {
        this.timers.push(what)
        every(intervalMs, what, task)
      },
      openStateFile: async (name, codec) => {
        const file = await openStateFile(name, codec)
        return { ...file, close: () => file.close().then(() => void this.closedFiles.push(name)) }
      },
    }
    Object.assign(host, recorders)
    const tell = async (_: unknown, news: OwnerNews): Promise<boolean> => this.news.push(news) > 0
    this.partners = await Partners.open({
      table: new MirrorTable(),
      host,
      partnerships: await Partnerships.open(host),
      own: this.#own(),
      store: this.store,
      wire: this.wire,
      tell,
      backups: this.backups,
    })
    this.#routes = this.partners.routes({
      administrators: { caller: 'member', check: () => this.administrator },
      publishers: { caller: 'publisher', check: () => assert.fail('tests call `withdraw`') },
      challengesOf: async () => this.challenges,
    })
  }

  async stop(): Promise<void> {
    this.#routes = undefined
    await this.network.stop(this.#number)
  }

  async publish(label: string, tree: Tree): Promise<string> {
    const root = await this.upload(tree)
    this.roots.set(label, root)
    return root
  }

  async upload(tree: Tree | string): Promise<string> {
    const { root, blocks } = await buildFixture(tree)
    for (const block of blocks.values()) await this.store.put(block)
    await this.store.hold(root)
    return formatCid(root)
  }

  /** Calls a route of its own edge, as a command does. */
  call<R extends JsonRoute>(route: R, call: Parameters<typeof callPartner<R>>[3]) {
    const wire = { ...this.wire, request: (_: unknown, request: WireRequest) => this.#answer(request) }
    const edge = { address: this.address, ipv6: '', httpPort: 80, httpsPort: 0, peerKey: '' }
    return callPartner(wire, edge, route, call)
  }

  async listed(role: Partner['role']): Promise<Partner | undefined> {
    return (await this.call(partnerApi.list, {})).partners.find(partner => partner.role === role)
  }

  /** Looks a name up in the copies that it holds, with proofs. */
  lookUp(name: string, type: number) {
    return createZoneLookup(this.table.zones())({ name: parseName(name), type, class: 1 }, true)
  }

  /** Returns the addresses of a host, or the response code. */
  addressesOf(host: string): string {
    const found = this.lookUp(host, types.A)
    if (found.kind !== 'answer') return found.kind === 'error' ? `rcode ${found.rcode}` : found.kind
    return `${found.records.flatMap(({ type, data }) => (type === types.A ? addressText(dataOctets(data)) : []))}`
  }

  async page({ host, path, range }: PageRequest): Promise<Page> {
    this.visits++
    const own = this.#zoneOf()?.source.hosts?.sites.get(parseName(host))
    const root = own ? this.roots.get(own) : this.table.sites.get(this.table.labelOf(host) ?? '')?.root
    const get = this.store.blocksOf()
    const file = path.slice(1).replace(/(^|\/)$/, '$1index.html')
    const found = root === undefined ? undefined : await resolvePath(get, parseCid(root), file)
    if (found?.kind !== 'file') return { status: root ? 404 : 421, sizeBytes: 0, body: utf8('') }
    const body = utf8(this.alter(`${await buffer(readFile({ get, cid: found.cid }))}`))
    const part = range ? body.subarray(range[0], range[1] + 1) : body
    return { status: range ? 206 : 200, sizeBytes: body.length, body: part }
  }

  readonly wire: PartnerWire = {
    permits: () => true,
    request: async ({ address }, request) => {
      const other = this.#reach(address)
      const response = await other.#answer(request)
      other.received.push(request.json ?? '')
      this.received.push(`${Buffer.from(response.body)}`)
      return response
    },
    visit: async (address, request) => this.#reach(address).page(request),
  }

  #reach(address: string): Team {
    const other = this.#world.teams.find(team => team.address === address)
    if (other === undefined || other.#routes === undefined || !other.isReachable)
      throw new Fault('net/unreachable', `${address} is silent`)
    return other
  }

  async #answer({
    method,
    target,
    json = '',
    key,
  }: WireRequest): Promise<{ status: number; body: Uint8Array }> {
    const cid = /^\/inxt\/partner\/sites\/[\w-]+\/(\w+)/.exec(target)?.[1]
    if (cid !== undefined && this.servesAnyBlock) {
      const block = this.store.blocks.get(cid)
      return block ? { status: 200, body: block.bytes } : { status: 404, body: utf8('') }
    }
    const [path = '', query] = target.split('?')
    for (const { definition, answer } of Object.values(this.#routes!)) {
      const match = new RegExp(`^${definition.path.replace(/<(\w+)>/g, '(?<$1>[^/]+)')}$`).exec(path)
      if (match === null || definition.method !== method) continue
      try {
        const result = await answer({
          params: { ...match.groups },
          query: new URLSearchParams(query),
          fields: [],
          body: (async function* () {
            yield utf8(json)
          })(),
          client: '203.0.113.9',
          peer: key?.peer,
          receivedAt: this.#world.date(),
          signal: new AbortController().signal,
        })
        if ('stream' in result) return { status: 200, body: await buffer(result.stream) }
        const answered = 'json' in result ? result.json : undefined
        const hasHoldings = target === partnerApi.sync.path || target === partnerApi.putZone.path
        return {
          status: 200,
          body: utf8(JSON.stringify(hasHoldings ? this.misreport(answered as Holdings) : answered)),
        }
      } catch (error) {
        if (!isFault(error)) throw error
        return { status: 400, body: utf8(JSON.stringify({ code: error.code, what: error.message })) }
      }
    }
    return assert.fail(`no route for ${target}`)
  }

  #zoneOf(): OwnZone | undefined {
    const { log } = this
    if (log === undefined || this.#zone?.log === log) return log && this.#zone
    const around = {
      ...surroundings,
      edges: [{ ipv4: this.address, httpsPort: 443 }],
      unlinked: ['shop', 'blog'],
    }
    const { sign: _, ...key } = zoneKey
    const keys = log.settings.signing ? [key] : []
    const hosts = new ZoneRecords(log, around, keys.length > 0)
    const healthy: OwnZone['healthy'] = servers => servers.filter(({ address }) => !this.failing.has(address))
    return (this.#zone = { log, healthy, source: { kind: 'log', log, around, hosts, keys } })
  }

  #own(): OwnContent {
    return {
      isReady: () => this.isReady,
      domains: () => [...(this.log ? [domain] : []), ...this.otherZones.keys()],
      zoneOf: name =>
        this.otherZones.get(name) ??
        (this.hasZone ? (name === domain && this.#zoneOf()) || 'released' : 'waiting'),
      rootOf: label => this.roots.get(label),
      obstacleOf: label => (this.withRules.has(label) ? 'it has rules' : undefined),
      deniedPathsOf: () =>
        this.deniedPath === undefined
          ? undefined
          : { revision: this.deniedPath, areHashed: true, has: async path => path === this.deniedPath },
      rulesOf: label => (label === 'shop' ? this.rules : []),
      listServers: servers => {
        this.listedServers = servers
      },
      addressesOf: async name =>
        this.#world.teams.filter(({ suffix }) => name === `a.ns.${suffix}`).map(({ address }) => address),
      nameServersOf: () => this.nameServers,
      async lookUp() {},
    }
  }
}

export class World {
  readonly teams: Team[] = []
  readonly #realWork = new Set<Promise<unknown>>()
  #passedMs = 0

  date(): number {
    return epoch + this.#passedMs
  }

  async add(sibling?: Team): Promise<Team> {
    const team = new Team(this, this.teams.length + 1, sibling)
    this.teams.push(team)
    await team.start()
    return team
  }

  /** Moves the date, as for days in which nothing happens. */
  skip(ms: number): void {
    this.#passedMs += ms
  }

  /** Stops the virtual clock during work on the real disk, whose speed would otherwise decide the order of events. */
  standStillFor<T>(work: Promise<T>): Promise<T> {
    this.#realWork.add(work)
    return work.finally(() => this.#realWork.delete(work))
  }

  async pass(seconds: number): Promise<void> {
    for (let step = 0; step < 2 * seconds; step++) {
      while (this.#realWork.size > 0) await Promise.allSettled(this.#realWork)
      this.#passedMs += 500
      for (const network of new Set(this.teams.map(team => team.network))) await network.pass(500, 250)
    }
  }
}
