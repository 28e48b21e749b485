// A real devnet for the end-to-end tests: real processes in a temporary folder, on addresses and ports of their own,
// ended by process id. Tests wait for events with a deadline, never for a fixed time.

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { removeFolder } from '../remove-folder.ts'

export const projectRoot = join(import.meta.dirname, '..', '..')
const inxtPath = join(projectRoot, 'cli', 'inxt.mjs')

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program until it ends. A non-zero exit code is no error here. */
export function ran(
  program: string,
  args: readonly string[],
  options: { cwd?: string; timeoutMs?: number } = {},
): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const settings = {
      cwd: options.cwd ?? projectRoot,
      timeout: options.timeoutMs ?? 240_000,
      maxBuffer: 256 << 20,
    }
    execFile(program, args, settings, (error, stdout, stderr) => {
      if (error !== null && typeof error.code !== 'number') {
        return reject(
          new Error(`${program} ${args.join(' ')}: ${error.message}\n${stdout}${stderr}`, { cause: error }),
        )
      }
      resolve({ code: (error?.code as number | undefined) ?? 0, stdout, stderr })
    })
  })
}

export function inxt(
  args: readonly string[],
  options: { cwd?: string; timeoutMs?: number } = {},
): Promise<Ran> {
  return ran(process.execPath, [inxtPath, ...args], options)
}

/** Probes are processes and requests, which slow down what the test waits for. */
const pauseMsMax = 400

/** Resolves when `probe` returns a value; rejects at the deadline with the last error. */
export async function until<T>(
  what: string,
  deadlineMs: number,
  probe: () => Promise<T | undefined>,
): Promise<T> {
  const endsAt = performance.now() + deadlineMs
  let last: unknown
  let pauseMs = 20
  while (performance.now() < endsAt) {
    try {
      const value = await probe()
      if (value !== undefined) return value
      last = undefined
    } catch (error) {
      last = error
    }
    await delay(pauseMs)
    pauseMs = Math.min(1.5 * pauseMs, pauseMsMax)
  }
  throw new Error(
    `not within ${deadlineMs} ms: ${what}${last === undefined ? '' : ` (${(last as Error).message})`}`,
  )
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen({ host: '0.0.0.0', port })
  try {
    await once(server, 'listening')
    server.close()
    await once(server, 'close')
    return true
  } catch {
    return false
  }
}

/** The ports lie below the kernel's ephemeral range, where any outgoing connection could take an unused one. */
export async function freePorts(count: number): Promise<number[]> {
  const free: number[] = []
  while (free.length < count) {
    const port = 12_000 + randomInt(18_000)
    if (!free.includes(port) && (await isFree(port))) free.push(port)
  }
  return free
}

export interface Devnet {
  readonly folder: string
  readonly flags: readonly string[]
  readonly process: ChildProcess
  readonly startMs: number
  /** Returns the output so far. */
  output(): string
  network(): Promise<Network>
  edge(number: number): Promise<NetworkEdge>
  /** Sends Ctrl-C, waits for the end and returns the exit code. */
  stop(): Promise<number | null>
}

export interface Place {
  readonly folder: string
  readonly flags: readonly string[]
  /** The devnet publishes the guestbook too, which takes some seconds. */
  readonly hasExamples?: boolean
  remove(): Promise<void>
}

/**
 * A folder and free ports for a devnet. Starting an edge takes over a second of a core, so most devnets have three.
 * Linux gives all of 127/8 to loopback, so the network number keeps devnets apart.
 */
export async function reservePlace(edges = 3): Promise<Place> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-e2e-'))
  const [dns, http, https, overlay, chain] = await freePorts(5)
  const network = 2 + (process.pid % 250)
  const flags = ['--data', join(folder, '.inxt'), '--edges', `${edges}`]
  flags.push('--network', `${network}`, '--dns-port', `${dns}`)
  flags.push(
    '--http-port',
    `${http}`,
    '--https-port',
    `${https}`,
    '--overlay-port',
    `${overlay}`,
    '--chain-port',
    `${chain}`,
  )
  const remove = async (): Promise<void> => {
    // Processes that a failed test left behind. Only they mention this folder.
    for (const line of await processesNaming(folder)) {
      try {
        process.kill(Number.parseInt(line, 10), 'SIGKILL')
      } catch {
        // The process has ended meanwhile.
      }
    }
    await removeFolder(folder)
  }
  return { folder, flags, remove }
}

/** Starts a devnet, by default with the program of this checkout, and waits until it reports that it is up. */
export async function startDevnet(place: Place, program = inxtPath): Promise<Devnet> {
  const startedAt = performance.now()
  // An earlier version does not know the option.
  const fewer = program === inxtPath && !place.hasExamples ? ['--no-examples'] : []
  const child = spawn(process.execPath, [program, 'devnet', ...place.flags, ...fewer], {
    cwd: projectRoot,
    stdio: 'pipe',
  })
  let output = ''
  const up = Promise.withResolvers<void>()
  const take = (chunk: Buffer): void => {
    output += chunk.toString()
    if (output.includes('Ctrl-C')) up.resolve()
  }
  child.stdout.on('data', take)
  child.stderr.on('data', take)
  child.once('exit', code => up.reject(new Error(`the devnet ended with ${code}:\n${output}`)))
  const timer = setTimeout(
    () => up.reject(new Error(`the devnet is not up after 4 minutes:\n${output}`)),
    240_000,
  )
  try {
    await up.promise
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  } finally {
    clearTimeout(timer)
  }
  const data = join(place.folder, '.inxt')
  const network = async (): Promise<Network> => JSON.parse(await readFile(join(data, 'network.json'), 'utf8'))
  return {
    folder: place.folder,
    flags: place.flags,
    process: child,
    startMs: performance.now() - startedAt,
    output: () => output,
    network,
    edge: async number => (await network()).edges.find(edge => edge.number === number)!,
    async stop() {
      if (child.exitCode !== null || child.signalCode !== null) return child.exitCode
      const ended = once(child, 'exit')
      child.kill('SIGINT')
      const [code] = await ended
      return code as number | null
    },
  }
}

/** Command lines of running processes that contain `text` (a folder of the test), except this process. */
export async function processesNaming(text: string): Promise<string[]> {
  const found: string[] = []
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid) || Number(pid) === process.pid) continue
    const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
    if (line.includes(text)) found.push(`${pid} ${line.replaceAll('\0', ' ')}`)
  }
  return found
}
