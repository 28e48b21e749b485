// Runs the probe (probe-process.ts) on core 1 for as long as some work takes.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

export interface Target {
  readonly address: string
  readonly dnsPort: number
  readonly httpPort: number
  readonly host: string
  /** Every second query asks for the signed address of a random `host-N` of this zone, which may not exist yet. */
  readonly zone?: { readonly domain: string; readonly hosts: number } | undefined
}

/** All processes of a machine share this clock. */
export const nowUs = (): number => Number(process.hrtime.bigint() / 1000n)

/** A wait counts from the time at which the request was due, so a stall delays every request in it. */
export interface Wait {
  readonly dueUs: number
  readonly ms: number
}

export interface Waits {
  readonly dns: readonly Wait[]
  readonly http: readonly Wait[]
  /** The probe's own delay in sending each query, which the waits include. */
  readonly own: readonly Wait[]
  /** Requests with a wrong answer or none. Their wait lasts until the probe gave up. */
  readonly lost: number
}

/**
 * An ordinary process waits up to a scheduler tick for its core, when it sends and again when it receives. Only root
 * may use a real-time policy.
 */
const realTime = ['--fifo', '--reset-on-fork', '1']
const launcher = spawnSync('chrt', [...realTime, 'true']).status === 0 ? ['chrt', ...realTime] : []

export async function probeDuring<T>(target: Target, work: () => Promise<T>): Promise<Waits & { result: T }> {
  const program = [process.execPath, join(import.meta.dirname, 'probe-process.ts'), JSON.stringify(target)]
  const probe = spawn('taskset', ['-c', '1', ...launcher, ...program], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const ended = once(probe, 'exit').then(() => Promise.reject(new Error('The probe has ended.')))
  const message = async (): Promise<unknown> => (await Promise.race([once(probe, 'message'), ended]))[0]
  try {
    await message()
    const result = await work()
    probe.send('stop')
    return { ...((await message()) as Waits), result }
  } finally {
    probe.kill()
  }
}
