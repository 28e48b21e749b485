// The engines of an edge: the embedded one, and Valkey or Redis if it can run in a sandbox (`redis.engine`).

import { Fault } from '../../../base/fault.ts'
import { FairShare } from '../../../base/limits/fair-share.ts'
import type { Host } from '../../host.ts'
import { EmbeddedEngine } from '../embedded/embedded-engine.ts'
import type { EmbeddedOptions } from '../embedded/serve-commands.ts'
import type { Engine, EngineOptions, Engines } from '../leader/engine.ts'
import { embeddedFormat } from '../leader/store-log.ts'
import { isDatabaseSpace, labelOfSpace } from '../value-spaces.ts'
import type { DatabaseEngines } from './database-engines.ts'
import { type EngineProgram, findEngine } from './engine-process.ts'

export type EngineHost = Pick<Host, 'settings' | 'log'> & { readonly sites: Pick<Host['sites'], 'ownerOf'> }

/** `bytesMaxOf` returns how much a site may store. The engine is first tried when a store needs it. */
export function openEngines(
  { settings, log, sites }: EngineHost,
  embedded: EmbeddedOptions,
  bytesMaxOf: (space: string) => number,
  databases: DatabaseEngines,
): Engines {
  const processes = new FairShare(settings['redis.processesMax'])
  const start = async (program: EngineProgram, { space, ...options }: EngineOptions) => {
    // Only an edge with an engine needs the client library.
    const { RedisEngine } = await import('./redis-engine.ts')
    const own = { label: labelOfSpace(space), bytesMax: bytesMaxOf(space) }
    return RedisEngine.open(program, { ...own, evictionPolicy: settings['redis.evictionPolicy'] }, options)
  }
  const find = async (): Promise<{ program: EngineProgram; format: number } | undefined> => {
    const wanted = settings['redis.engine']
    if (wanted === 'off') return undefined
    try {
      const program = await findEngine(wanted)
      if (program === undefined)
        throw new Error(wanted === 'auto' ? 'none is installed' : `${wanted} is no program`)
      const trial = await start(program, { space: 'trial', content: [], onChange() {}, onEnd() {} })
      trial.close()
      log.info({ program: program.path }, 'the stores of sites can use an engine')
      return { program, format: trial.format }
    } catch (error) {
      const what = (error as Error).message
      log.warn(
        { what, setting: 'redis.engine' },
        'without Valkey or Redis, stores have no transactions or scripts',
      )
      return undefined
    }
  }
  const sqlProcesses = new FairShare(settings['redis.processesMax'])
  const openSql = async (options: EngineOptions): Promise<Engine> => {
    const owner = sites.ownerOf(labelOfSpace(options.space)) ?? options.space
    if (settings['functions.run'] === 'off') throw new Fault('net/limited', 'this edge runs no functions')
    if (!sqlProcesses.acquire(owner))
      throw new Fault('net/limited', 'this edge has reached redis.processesMax')
    const onClose = (): void => sqlProcesses.release(owner)
    const opening = databases.open(options)
    opening.then(engine => engine.closed).then(onClose, onClose)
    return opening
  }
  let found: ReturnType<typeof find> | undefined
  return {
    format: async () => (await (found ??= find()))?.format ?? embeddedFormat,
    async open(format, options) {
      const { space, content, onEnd } = options
      if (isDatabaseSpace(space)) return openSql(options)
      if (format === embeddedFormat)
        return EmbeddedEngine.open({ ...embedded, space, bytesMax: bytesMaxOf(space) }, content)
      const { program } = (await (found ??= find()))!
      const owner = sites.ownerOf(labelOfSpace(space)) ?? space
      if (!processes.acquire(owner))
        throw new Fault('net/limited', 'this edge has reached redis.processesMax')
      return start(program, {
        ...options,
        onEnd(why) {
          processes.release(owner)
          onEnd(why)
        },
      })
    },
  }
}
