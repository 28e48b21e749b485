// The engines of an edge: the embedded one, and Valkey or Redis if it can run in a sandbox (`redis.engine`).

import { Fault } from '../../../../base/fault.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import type { EvictionPolicy } from '../../../../registry-contract/names/eviction-policies.ts'
import type { Host } from '../../../../services/host.ts'
import { type EngineProgram, findEngine } from '../../../../services/key-value/io/engine-process.ts'
import type { QuotaHost } from '../../../../services/key-value/storage-quota.ts'
import { embeddedFormat } from '../../../../services/key-value/store-log.ts'
import { isDatabaseSpace, labelOfSpace } from '../../../../services/key-value/value-spaces.ts'
import { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import type { EmbeddedOptions } from '../embedded/serve-commands.ts'
import { EnginePolicies } from '../engine-policies.ts'
import { createEngineSlots } from '../engine-slots.ts'
import type { Engine, EngineOptions, Engines } from '../leader/engine.ts'
import { fixedAccount, type StoreAccount, type StoreAccounts } from '../store-accounts.ts'
import type { DatabaseEngines } from './database-engines.ts'
import { WatchedEngine } from './watched-engine.ts'

export type EngineHost = QuotaHost & Pick<Host, 'log' | 'memory'>

/** Smaller stores load into the reserve of memory, so that a site whose functions run also gets its values. */
const admittedBytesMin = 4 * 1024 * 1024

const retryMs = 10_000

/** The installed engine is first tried when a store needs it. */
export function openEngines(
  host: EngineHost & Pick<Host, 'access' | 'clock' | 'every'>,
  embedded: EmbeddedOptions,
  accounts: StoreAccounts,
  databases: DatabaseEngines,
): Engines {
  const { settings, memory, clock } = host
  const takeRedisSlot = createEngineSlots(host)
  const takeSqlSlot = createEngineSlots(host)
  const installed = installedEngine(host)
  const policies = new EnginePolicies(host)
  const running = new Map<WatchedEngine, EngineOptions['onEnd']>()
  memory.addIdle(() => {
    const [engine] = [...running.keys()].filter(({ isIdle }) => isIdle).sort((a, b) => a.usedAt - b.usedAt)
    return (
      engine && {
        usedAt: engine.usedAt,
        end: () => running.get(engine)?.('it was idle, and memory is short'),
      }
    )
  })
  const openSql = async (options: EngineOptions): Promise<Engine> => {
    if (settings['functions.run'] === 'off')
      throw new Fault('net/limited', 'this edge does not run functions')
    const release = takeSqlSlot(options.space)
    const opening = databases.open(options)
    opening.then(engine => engine.closed).then(release, release)
    return opening
  }
  const load = async (format: number, options: EngineOptions, account: StoreAccount): Promise<Engine> => {
    const { space, content } = options
    if (format === embeddedFormat) return EmbeddedEngine.open({ ...embedded, space, account }, content)
    const { program } = (await installed())!
    const policy = (await policies.read(space)) ?? 'noeviction'
    const release = takeRedisSlot(space)
    const ended = new AbortController()
    const onEnd = (why: string): void => {
      release()
      ended.abort()
      options.onEnd(why)
    }
    const engine = await startRedis(program, account, policy, { ...options, onEnd })
    policies.watch(
      { space, policy, end: () => options.onEnd('its eviction policy has changed') },
      ended.signal,
    )
    return engine
  }
  return {
    format: async () => (await installed())?.format ?? embeddedFormat,
    async open(format, options) {
      if (isDatabaseSpace(options.space)) return openSql(options)
      const account = accounts.open(options.space)
      const bytes = Math.min(accounts.logBytes(options.space), account.bytesMax)
      const start = (): Promise<Engine> => load(format, options, account)
      const loaded = await (bytes < admittedBytesMin && !memory.isCritical
        ? start()
        : memory.admit(bytes, start))
      const engine: WatchedEngine = new WatchedEngine(loaded, {
        account,
        now: clock.now,
        onClose: () => running.delete(engine),
      })
      running.set(engine, options.onEnd)
      return engine
    },
  }
}

async function startRedis(
  program: EngineProgram,
  account: StoreAccount,
  evictionPolicy: EvictionPolicy,
  { space, ...options }: EngineOptions,
) {
  // Only an edge with an engine needs the client library.
  const { RedisEngine } = await import('./redis-engine.ts')
  const own = { label: labelOfSpace(space), account, evictionPolicy }
  return RedisEngine.open(program, own, options)
}

/** Repeats a failed self-test in the background, so that an engine that hangs delays only the first callers. */
export function installedEngine(host: EngineHost): () => ReturnType<typeof findWorking> {
  let found: ReturnType<typeof findWorking> | undefined
  let retryAt: number | undefined
  const attempt = async (level: 'warn' | 'debug') => {
    retryAt = undefined
    const engine = await findWorking(host, level)
    if (engine === undefined) retryAt = host.clock.now() + retryMs
    else found = Promise.resolve(engine)
    return engine
  }
  return () => {
    if (retryAt !== undefined && host.clock.now() >= retryAt) void attempt('debug')
    return (found ??= attempt('warn'))
  }
}

async function findWorking(
  { settings, log }: EngineHost,
  level: 'warn' | 'debug',
): Promise<WorkingEngine | undefined> {
  if (settings['redis.engine'] === 'off') return undefined
  try {
    const engine = await workingEngine(settings)
    log.info({ program: engine.program.path }, 'the stores of sites can use an engine')
    return engine
  } catch (error) {
    const what = (error as Error).message
    log[level](
      { what, setting: 'redis.engine' },
      'without Valkey or Redis, stores have no transactions or scripts',
    )
    return undefined
  }
}

interface WorkingEngine {
  readonly program: EngineProgram
  readonly format: number
  /** Resolves when the process of the self-test and its folder are gone. */
  readonly cleanedUp: Promise<unknown>
}

/** Starts the engine of `redis.engine` once, to learn its format. Rejects if it is missing or fails. */
export async function workingEngine(settings: Settings): Promise<WorkingEngine> {
  const wanted = settings['redis.engine']
  const program = await findEngine(wanted)
  if (program === undefined)
    throw new Error(wanted === 'auto' ? 'none is installed' : `${wanted} is not an executable`)
  const account = fixedAccount(settings['functions.storeBytesMax'])
  const { promise: cleanedUp, resolve } = Promise.withResolvers<string>()
  const probe = await startRedis(program, account, 'noeviction', {
    space: 'trial',
    content: [],
    onChange() {},
    onEnd: resolve,
  })
  probe.close()
  return { program, format: probe.format, cleanedUp }
}
