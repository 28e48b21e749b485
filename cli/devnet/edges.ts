// Starts and stops the edges of a devnet, each as a child process `inxt edge` with its own folder.
//
// The first message on the IPC channel is ready, or the fault that prevented it. An edge stops by itself when the
// channel closes because its parent ended.

import { type ChildProcess, spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { existsSync } from 'node:fs'
import { open, stat } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { join } from 'node:path'
import { within } from '../../base/concurrency/within.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import { lockName } from '../../services/io/hosting-places.ts'
import type { Attestation, IpcMessage, Order } from './ipc-message.ts'
import type { EdgePlan } from './plan.ts'

export interface RunningEdge {
  readonly plan: EdgePlan
  readonly pid: number
  /** Resolves with the reason: `SIGKILL`, `code 1`. */
  readonly ended: Promise<string>
  stop(): Promise<void>
  kill(): Promise<void>
  /** Has an effect only with `acceptsFaults`. */
  send(order: Order): void
  onAttestation(action: (attestation: Attestation) => void): void
}

const entryPoint = join(import.meta.dirname, '..', 'inxt.mjs')
const faultFlag = `--import=${new URL('./faults/preload.js', import.meta.url)}`
/**
 * V8's young generation grows to three spaces of 16 MiB, which an idle edge never releases. With spaces of 4 MiB, an
 * edge needs a quarter less memory (`npm run bench -- loadtests/edge`) and 6 % more CPU time per request; with 2 MiB it
 * would be 15 %.
 *
 * Small heaps are collected by the main thread alone: an idle edge takes a tenth less CPU time than with four
 * helper threads, which wake up for each collection.
 */
const idleFlags = ['--max-semi-space-size=4', '--single-threaded-gc']
/** With one arena for each of a dozen threads, glibc would retain 4 MiB more freed memory. */
const allocatorEnv = { MALLOC_ARENA_MAX: '2' }
/** How long a start may show no progress. A busy machine needs many times the usual seconds. */
export const stalledMs = 120_000
const stopDeadlineMs = 10_000

let prepared: Promise<void> | undefined

/**
 * Loads all modules of an edge once and writes the compile cache. Without the cache, every edge would load the type
 * stripper itself and retain its 20 MiB.
 */
async function prepareEdges(): Promise<void> {
  if (process.env['INXT_BUILT'] === 'on') return
  await Promise.all([
    import('../commands/edge/edge.ts'),
    import('../../registry-contract/io/wallet/edge-transactions.ts'),
  ])
  flushCompileCache()
}

export interface StartOptions {
  /** Settings as `name=value`. */
  readonly set?: readonly string[] | undefined
  /** The `inxt.mjs` of another release. */
  readonly program?: string
  readonly preset?: 'devnet' | 'internet'
  /** Prefix for the edge's command, such as `['ip', 'netns', 'exec', name]`. */
  readonly inside?: readonly string[]
  /** Overrides the default flags, which suit mostly idle edges. */
  readonly nodeFlags?: readonly string[] | undefined
  /** Lets the experiments of a devnet inject faults. */
  readonly acceptsFaults?: boolean
  /** Kills an edge that is not ready yet. */
  readonly signal?: AbortSignal
}

/** Resolves when the edge serves. Throws the Fault of the edge; its process has ended then. */
export async function startEdge(plan: EdgePlan, options: StartOptions = {}): Promise<RunningEdge> {
  const { preset = 'devnet', inside = [], nodeFlags = idleFlags, program: script = entryPoint } = options
  await (prepared ??= prepareEdges())
  const log = await open(plan.logFile, 'a')
  const edge = ['edge', '--preset', preset, '--data', plan.folder, '--config', plan.configFile]
  const settings = options.set?.flatMap(assignment => ['--set', assignment]) ?? []
  const flags = options.acceptsFaults ? [...nodeFlags, faultFlag] : nodeFlags
  const [program, ...words] = [...inside, process.execPath, ...flags, script, ...edge, ...settings]
  const child = spawn(program!, words, {
    stdio: ['ignore', log.fd, log.fd, 'ipc'],
    detached: thisPlatform.hasSignals,
    env: { ...allocatorEnv, ...process.env },
  })
  await log.close()
  const ended = once(child, 'exit').then(([code, signal]) => (signal as string | null) ?? `code ${code}`)
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
  }
  try {
    options.signal?.throwIfAborted()
    using _ = options.signal && addAbortListener(options.signal, kill)
    await awaitReady(child, plan, ended)
  } catch (error) {
    await kill()
    throw error
  }
  return {
    plan,
    pid: child.pid!,
    ended,
    kill,
    stop: () => stop(child, ended).then(() => awaitRuntime(plan)),
    // The process may have ended, and its fault with it.
    send: order => void child.send(order, () => {}),
    onAttestation: action =>
      void child.on('message', message => 'attester' in Object(message) && action(message as Attestation)),
  }
}

async function awaitReady(child: ChildProcess, plan: EdgePlan, ended: Promise<string>): Promise<void> {
  const outcome = Promise.race([
    once(child, 'message').then(([message]) => message as IpcMessage),
    ended.then(reason => `ended with ${reason}`),
  ])
  let message: Awaited<typeof outcome> | undefined
  // The edge makes progress while its log grows.
  for (let bytes = await logBytes(plan); message === undefined;) {
    message = await within(realClock, stalledMs, outcome)
    const before = bytes
    bytes = await logBytes(plan)
    if (bytes === before) message ??= `is not ready, and has logged nothing for ${stalledMs / 1000} s`
  }
  if (typeof message === 'string') {
    throw new Fault('edge/failed', `edge ${plan.number} ${message}`, {
      meaning: 'The edge did not start.',
      hint: `Read its log: ${plan.logFile}`,
    })
  }
  if ('fault' in message)
    throw new Fault(message.fault.code, `edge ${plan.number}: ${message.fault.what}`, message.fault)
}

async function logBytes({ logFile }: EdgePlan): Promise<number> {
  return (await stat(logFile)).size
}

async function stop(child: ChildProcess, ended: Promise<string>): Promise<void> {
  if (thisPlatform.hasSignals || !child.connected) child.kill('SIGTERM')
  else child.disconnect()
  const timer = setTimeout(() => child.kill('SIGKILL'), stopDeadlineMs)
  await ended
  clearTimeout(timer)
}

/** Waits for the hosting runtime of a killed edge, which needs the folder while it stops its containers. */
async function awaitRuntime({ folder }: EdgePlan): Promise<void> {
  const lock = join(folder, 'hosting', lockName)
  if (existsSync(lock))
    await once(spawn('flock', ['--wait', '90', lock, 'true'], { stdio: 'ignore' }), 'exit')
}
