// The visitors of one city: a few households of one provider, behind a home's access link.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { stopProcess } from '../../test/harness/processes.ts'
import type { City } from './cities.ts'
import { resolverHostsIn, startResolvers } from './resolvers.ts'
import type { Tasks } from './visitor-process.ts'
import type { Host, HostPlan, World } from './world.ts'

export interface Visitors {
  readonly host: Host
  readonly resolvers: readonly Host[]
  run<Task extends keyof Tasks>(task: Task, ...args: Parameters<Tasks[Task]>): ReturnType<Tasks[Task]>
}

const households = 4
const link = { rttMs: 10, downMbps: 50, upMbps: 50, queueMs: 100, lossShare: 0 }

export function visitorHostsIn(city: City): HostPlan[] {
  return [
    { role: 'visitors', city, provider: 'isp', addressCount: households, link },
    ...resolverHostsIn(city),
  ]
}

export async function startVisitors(world: World, city: City, cacheS?: number): Promise<Visitors> {
  const host = world.host('visitors', city)
  // Real visitors do not wait for the cores of the servers.
  const program = ['nice', '-n', '-15', process.execPath, join(import.meta.dirname, 'visitor-process.ts')]
  const command = [...host.inside, ...program]
  const child = spawn('env', command, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  world.stack.defer(async () => void (await stopProcess(child)))
  const ended = once(child, 'exit').then(() =>
    Promise.reject(new Error(`the visitors in ${city} have ended`)),
  )
  const waiting = new Map<number, (result: unknown) => void>()
  const resultOf = (id: number): Promise<unknown> =>
    Promise.race([new Promise(resolve => waiting.set(id, resolve)), ended]).finally(() => waiting.delete(id))
  child.on('message', ({ id, result }: { id: number; result: unknown }) => waiting.get(id)?.(result))
  await resultOf(0)
  let lastId = 0
  return {
    host,
    resolvers: await startResolvers(world, city, cacheS),
    run(task, ...args) {
      child.send({ id: ++lastId, task, args }, () => {})
      return resultOf(lastId) as ReturnType<Tasks[typeof task]>
    },
  }
}
