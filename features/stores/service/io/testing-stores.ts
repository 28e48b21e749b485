// A test helper: the stores of some edges in this process, with real sockets between them and a Redis port each.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClockHistory } from '../../../../base/clock-history.ts'
import { realClock } from '../../../../base/io/clock.ts'
import { DamagedFiles } from '../../../../base/io/damaged-files.ts'
import { silentLog } from '../../../../base/io/log.ts'
import { noLimitReports } from '../../../../base/limits/limit-monitor.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { settingsFrom } from '../../../../config/merge-settings.ts'
import { TestEdges } from '../../../../overlay/io/testing-channel.ts'
import type { Host, Peer } from '../../../../services/host.ts'
import { openSqliteLogs } from '../../../../services/key-value/io/sqlite-logs.ts'
import { openSqliteStore } from '../../../../services/key-value/io/sqlite-store.ts'
import { ReplicatedValues } from '../../../../services/key-value/replicated-values.ts'
import type { StoreLogs } from '../../../../services/key-value/store-log.ts'
import { ProcessMemory } from '../../../../services/process-memory.ts'
import { openStores, type Stores } from './open-stores.ts'
import { type RedisServerOptions, serveRedis } from './redis-server.ts'

export interface TestStore extends Pick<Stores, 'keysOf' | 'internalKeysOf' | 'isUnused'> {
  readonly port: number
  /** Holds the values from before the store had a leader. */
  readonly earlier: ReplicatedValues
  /** Whether this edge won the last election. */
  leads(site: string): boolean
  readonly logs: StoreLogs
  readonly path: string
  readonly damage: DamagedFiles
  /** Changes apply to the next engine that starts. */
  readonly settings: Settings
  readonly folder: string
  /** Runs each periodic task once. */
  runTasks(): Promise<unknown>
  stop(): Promise<void>
}

export interface TestStoreOptions
  extends Partial<Pick<RedisServerOptions, 'authenticate' | 'certificateFor' | 'onCommands'>> {
  readonly edges?: number
  /** Keeps the logs in files. */
  readonly isOnDisk?: boolean
  readonly settings: Partial<Settings>
  /** The eviction policy of each site. */
  readonly policies?: Readonly<Record<string, string>>
  readonly memory?: ProcessMemory
  readonly limits?: Host['limits']
  readonly diskFault?: Host['diskFault']
  readonly isPrivateNetwork?: boolean
  readonly date?: () => number
  /** By default, every change of `date` is time that has passed. */
  readonly clockHistory?: ClockHistory
}

/** By default, every password is valid. */
export async function openTestStores(
  stack: AsyncDisposableStack,
  options: TestStoreOptions,
): Promise<TestStore[]> {
  const { edges: count = 1, date = Date.now } = options
  const network = stack.use(new TestEdges())
  const edges = []
  while (edges.length < count) edges.push(await network.add())
  const all = edges.map(({ peer }) => ({ peer }) as Peer)
  const file = { path: ':memory:', bytesMax: 2 ** 30, onBroken: () => assert.fail('damaged') }
  const store = await openSqliteStore({ ...file, siteBytesMax: 2 ** 30, now: date })
  const earlier = new ReplicatedValues({
    store,
    self: 'this',
    edgesOf: () => ['this'],
    now: date,
    ask: async () => ({}),
  })
  const onBug = (error: unknown): never => assert.ifError(Object(error).err ?? error) as never
  return Promise.all(
    edges.map(async ({ peer, channel, host: { close } }) => {
      const own = stack.use(new AsyncDisposableStack())
      const folder = join(tmpdir(), `inxt-stores-${randomUUID()}`)
      own.defer(() => rm(folder, { recursive: true, force: true }))
      const tasks: (() => Promise<void>)[] = []
      const damage = new DamagedFiles(folder, silentLog, () => 'irreplaceable')
      const host = {
        access: { textRecord: async (site: string) => options.policies?.[site] ?? '' },
        damage,
        folder,
        limits: options.limits ?? noLimitReports,
        isPrivateNetwork: options.isPrivateNetwork ?? false,
        memory:
          options.memory ?? new ProcessMemory(realClock, () => ({ totalBytes: 2 ** 32, freeBytes: 2 ** 32 })),
        settings: { ...settingsFrom([]), ...options.settings },
        log: Object.assign(Object.create(silentLog), {
          // The recovery of a store is logged as an error too.
          error: (event: object) => (options.isOnDisk && !('err' in event) ? undefined : onBug(event)),
        }),
        clock: realClock,
        date,
        clockHistory: options.clockHistory ?? new ClockHistory(date, date),
        diskFault: () => options.diskFault?.(),
        stack: own,
        isClockRight: () => true,
        setProblem() {},
        every: (_ms: number, _what: string, task: () => Promise<void>) => tasks.push(task),
        tenures: { keyOf: (label: string) => label, ownerOf: () => 'owner', isCurrent: () => true },
        sites: { ownerOf: () => 'owner', registeredEdgesOf: () => all, onZoneReplaced() {} },
        peers: {
          self: peer,
          channel,
          registered: () => all,
          members: () => all,
          storesValuesOf: () => true,
          hasFullDisk: () => options.diskFault?.() !== undefined,
          onChange() {},
        },
      } as unknown as Host
      const path = options.isOnDisk ? join(folder, 'stores.sqlite') : file.path
      const logs = await openSqliteLogs(options.isOnDisk ? { ...file, path, damage } : file)
      own.defer(() => logs.close())
      const leads = (site: string): boolean => logs.of(site).state?.vote.candidate === peer
      const { attach, keysOf, internalKeysOf, isUnused } = await openStores(host, logs, earlier)
      const defaults = { authenticate: () => () => true, onCommands() {}, spaceOf: (site: string) => site }
      const server = await serveRedis(
        { address: '127.0.0.1', port: 0 },
        { ...defaults, ...options, attach, onBug },
      )
      own.defer(server.close)
      return {
        port: server.port,
        keysOf,
        internalKeysOf,
        isUnused,
        earlier,
        logs,
        leads,
        path,
        damage,
        settings: host.settings,
        folder,
        runTasks: () => Promise.all(tasks.map(task => task())),
        stop: () => close().then(() => own.disposeAsync()),
      }
    }),
  )
}
