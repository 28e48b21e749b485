// Edges in memory for the tests of services: one virtual clock, one table of names, and a `Host` for each edge.

import assert from 'node:assert/strict'
import { toHex } from '../base/bytes.ts'
import { ClockHistory } from '../base/clock-history.ts'
import { Fault } from '../base/fault.ts'
import { DamagedFiles } from '../base/io/damaged-files.ts'
import { startInterval } from '../base/io/interval.ts'
import { silentLog } from '../base/io/log.ts'
import { noLimitReports } from '../base/limits/limit-monitor.ts'
import { createMeter } from '../base/meter.ts'
import { seededRandom } from '../base/random.ts'
import { parseJson } from '../base/schema.ts'
import type { Settings } from '../config/all-settings.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { UnknownServiceFault } from '../overlay/io/peer-channel.ts'
import { openSealedBox, sealBox } from '../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../overlay/peer-id.ts'
import { testKey } from '../overlay/testing-peers.ts'
import type { ClaimEntry } from '../registry-contract/names/domain-claims.ts'
import { Team } from '../registry-contract/names/team.ts'
import type { Host, HostedSites, Peer, Peers } from './host.ts'
import { TestChannels } from './io/testing-channel.ts'
import { ProcessMemory } from './process-memory.ts'
import { SiteLogs } from './site-logs.ts'
import { StatementExchange, statementMessages, tickMs } from './statement-exchange.ts'
import { StatementTable } from './statement-table.ts'
import { type TenureRecord, Tenures } from './tenures.ts'
import { TestClock } from './testing-clock.ts'

export const [ann, bob, eve] = ['a', 'b', 'e'].map(digit => `0x${digit.repeat(40)}`) as [
  string,
  string,
  string,
]

export interface TestEdgeOptions {
  readonly settings?: Partial<Settings>
  readonly peers?: Partial<Peers>
  /** Data folder, for services that open files themselves. */
  readonly folder?: string
  readonly limits?: Host['limits']
  readonly usage?: Host['usage']
  /** Replaces the table of names, for an edge that lags behind the chain. */
  readonly owners?: ReadonlyMap<string, string>
}

/** A member that a test has not provided fails the test when it is used. */
function only<T extends object>(members: Partial<T>): T {
  return new Proxy(members as T, {
    get: (target, name) =>
      name in target || name === 'then'
        ? Reflect.get(target, name)
        : assert.fail(`a test host has no ${String(name)}`),
  })
}

export class TestNetwork {
  readonly clock = new TestClock()
  readonly owners = new Map<string, string>()
  readonly unpaid = new Set<string>()
  /** Collects what services logged as errors, which are bugs. */
  readonly errors: unknown[] = []
  /** Sorted by name. */
  claims: readonly ClaimEntry[] = []
  readonly #team = new Team()
  readonly #channels = new TestChannels()
  #members: readonly Peer[] = []
  readonly #registered = new Map<string, Peer>()
  readonly #running = new Map<
    string,
    { readonly stack: AsyncDisposableStack; readonly listeners: (() => void)[] }
  >()
  /** The state files of an edge survive a restart. */
  readonly #files = new Map<string, unknown>()
  readonly #exchanges = new Map<string, StatementExchange>()
  /** The messages between the tables of statements, as JSON. */
  readonly messages: string[] = []
  /** True for a private network. */
  trustsEdges = false
  /** Room for each kind of statements at the edges that start from now on. */
  tableLimits: { readonly bytesMax?: number } = {}

  static peerOf(number: number): string {
    return testKey(number).id
  }

  isAlive(peer: string): boolean {
    return this.#running.has(peer)
  }

  /** Starts the edge with this number, or starts it again. */
  start(number: number, options: TestEdgeOptions = {}): Host {
    const { clock } = this
    const { id: self, key, publicKey, sign } = testKey(number)
    const { owners = this.owners, folder, usage } = options
    const stack = new AsyncDisposableStack()
    const listeners: (() => void)[] = []
    this.#running.set(self, { stack, listeners })
    const address = `192.0.2.${number}`
    const peerKey = `0x${toHex(publicKey)}`
    this.#members = [
      ...this.#members,
      { peer: self, peerKey, owner: eve, address, ipv6: '', httpPort: 80, httpsPort: 0 } as Peer,
    ]
    this.#registered.set(self, this.#members.at(-1)!)
    this.changed()
    const members = (): readonly Peer[] => this.#members
    const onBug = (error: unknown): void => void this.errors.push(error)
    const openStateFile: Host['openStateFile'] = async (name, { parse, text }) => {
      const write = (): void => void this.#files.set(`${self} ${name}`, JSON.parse(text()))
      const restored = parse(this.#files.get(`${self} ${name}`)) ?? []
      return { restored, write, saved: async () => {}, touch() {}, close: async () => write() }
    }
    const hasPeers = (): boolean => this.#registered.size > 1
    const damage =
      folder === undefined
        ? DamagedFiles.ofCaches(silentLog)
        : new DamagedFiles(folder, silentLog, () => 'irreplaceable', hasPeers).refresh()
    return only<Host>({
      settings: { ...settingsFrom([]), ...options.settings },
      ...(folder !== undefined && { folder }),
      ...(usage && { usage }),
      damage,
      onReload() {},
      beforeLeaving() {},
      setProblem() {},
      diskFault: () => undefined,
      networkId: 'test',
      isPrivateNetwork: this.trustsEdges,
      log: Object.assign(Object.create(silentLog), { error: onBug }),
      meter: createMeter(),
      limits: options.limits ?? noLimitReports,
      memory: new ProcessMemory(clock, () => ({ totalBytes: 2 ** 32, freeBytes: 2 ** 32 })),
      clock,
      date: clock.now,
      clockHistory: new ClockHistory(clock.now, clock.now),
      isClockRight: () => true,
      mayBeTestRestore: () => false,
      random: seededRandom(number),
      registry: only<Host['registry']>({
        claims: () => this.claims,
        edges: () => [...this.#registered.values()],
        labelOf: () => undefined,
      }),
      team: () => this.#team,
      access: only<Host['access']>({ async confirmRights() {}, noteUse() {} }),
      stack,
      every: (intervalMs, _, task) => stack.defer(startInterval(intervalMs, task, onBug, clock)),
      openStateFile,
      statements: { open: kind => this.#exchangeOf(self, stack, openStateFile, damage).open(kind) },
      tenures: new Tenures({
        lastOwnerOf: label => owners.get(label),
        date: clock.now,
        restored: this.#files.get(`${self} tenures`) as TenureRecord[] | undefined,
        save: async records => void this.#files.set(`${self} tenures`, records),
      }),
      sites: only<HostedSites>({
        ownerOf: label => owners.get(label),
        ownersOf: label => (owners.has(label) ? [owners.get(label)!] : undefined),
        may: (key, _action, label) => key !== undefined && owners.get(label) === key,
        hasEverActed: (key, label) => key !== undefined && owners.get(label) === key,
        isUnpaid: label => this.unpaid.has(label),
        isIsolated: () => false,
        edgesOf: members,
        trustedEdgesOf: members,
        servingEdgesOf: members,
        logs: new SiteLogs(),
        onZoneReplaced() {},
        onPolicyReplaced() {},
        zonesVersion: () => this,
      }),
      peers: only<Peers>({
        self,
        sign,
        seal: (to, text, purpose) => sealBox(text, publicKeyOf(to), purpose),
        open: (box, purpose) => openSealedBox(box, key, purpose),
        channel: this.#channels.open(self, address, stack),
        isExcluded: () => false,
        live: members,
        registered: () => [...this.#registered.values()],
        members,
        departed: () => [],
        onChange: action => void listeners.push(action),
        storesValuesOf: () => true,
        hasFullDisk: () => false,
        rttMs: () => 10,
        rttBetweenMs: () => 10,
        ...options.peers,
      }),
    })
  }

  /** Tells the tables of statements of a change of the registry. */
  async namesChanged(labels: readonly string[]): Promise<void> {
    for (const exchange of this.#exchanges.values()) await exchange.namesChanged(labels)
  }

  /** An edge that has opened no kind of statements is like one of a release without the table. */
  #exchangeOf(
    self: string,
    stack: AsyncDisposableStack,
    open: Host['openStateFile'],
    damage: DamagedFiles,
  ): StatementExchange {
    const known = this.#exchanges.get(self)
    if (known !== undefined) return known
    const { clock, messages } = this
    const onBug = (error: unknown): void => void this.errors.push(error)
    const carry = <S extends typeof statementMessages.request | typeof statementMessages.response>(
      schema: S,
      message: unknown,
    ) => {
      messages.push(JSON.stringify(message))
      return parseJson(schema, messages.at(-1)!, 'bytes/malformed', 'a message')
    }
    const exchange = new StatementExchange({
      table: new StatementTable({
        ...this.tableLimits,
        openFile: open,
        damage,
        isRegistered: label => this.owners.has(label),
      }),
      peers: { self, members: () => this.#members, nearest: (edges, countMax) => edges.slice(0, countMax) },
      ask: async (peer, request) => {
        if (!this.isAlive(peer)) throw new Fault('net/unreachable', 'the edge is off')
        const other = this.#exchanges.get(peer)
        if (other === undefined) throw new UnknownServiceFault('net/unreachable', 'the edge has no table')
        return carry(
          statementMessages.response,
          await other.answer(carry(statementMessages.request, request), self),
        )
      },
      trustsEdges: this.trustsEdges,
      clock,
      random: seededRandom(this.#members.length),
      onBug,
    })
    this.#exchanges.set(self, exchange)
    stack.defer(() => void this.#exchanges.delete(self))
    stack.defer(startInterval(tickMs, () => exchange.tick(), onBug, clock))
    return exchange
  }

  /** Returns a function that puts the state files back as they are now. Call that while the edges are stopped. */
  snapshotOfFiles(): () => void {
    const files = new Map(this.#files)
    return () => {
      this.#files.clear()
      for (const [name, state] of files) this.#files.set(name, state)
    }
  }

  /** Stops an edge. The others notice it at once. */
  async stop(number: number): Promise<void> {
    const self = TestNetwork.peerOf(number)
    const { stack } = this.#running.get(self)!
    this.#running.delete(self)
    this.#members = this.#members.filter(({ peer }) => peer !== self)
    await stack.disposeAsync()
    this.changed()
  }

  /** Tells all edges that edges or names have changed. */
  changed(): void {
    for (const { listeners } of this.#running.values()) for (const listener of listeners) listener()
  }

  /** Lets virtual time pass, and fails if a service has logged an error. */
  async pass(ms: number, stepMs = 200): Promise<void> {
    await this.clock.pass(ms, stepMs)
    assert.deepEqual(this.errors, [])
  }
}
