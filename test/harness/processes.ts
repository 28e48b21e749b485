// Runs programs, waits for their effects with a deadline, and ends them by process id.

import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'

// Test inputs: none
export const projectRoot = join(import.meta.dirname, '..', '..')
export const inxtPath = join(projectRoot, 'cli', 'inxt.mjs')

export interface Ran {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program to completion. A non-zero exit code does not throw. */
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

/** Returns the standard output of a command that must have succeeded. */
export function outputOf({ code, stdout, stderr }: Ran, command = 'the command failed'): string {
  assert.equal(code, 0, `${command}\n${stdout}${stderr}`)
  return stdout
}

export interface ProcessOptions {
  readonly cwd?: string
  /** Added to the environment of this process. */
  readonly env?: NodeJS.ProcessEnv
  /** Default: SIGTERM. */
  readonly stopSignal?: NodeJS.Signals
}

export interface Started extends AsyncDisposable {
  readonly child: ChildProcess
  /** Returns both output streams so far. */
  output(): string
  /** Waits for a match in the output. Rejects with the output at the deadline, or if the process ends first. */
  printed(pattern: RegExp, deadlineMs?: number): Promise<RegExpExecArray>
  /** Returns the exit code. */
  stop(): Promise<number | null>
}

export function startProcess(
  [program, ...words]: readonly string[],
  { cwd, env, stopSignal }: ProcessOptions = {},
): Started {
  const child = spawn(program!, words, {
    cwd,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', text => (output += text))
  return {
    child,
    output: () => output,
    async printed(pattern, deadlineMs = 240_000) {
      const endsAt = performance.now() + deadlineMs
      while (!pattern.test(output) && !hasEnded(child) && performance.now() < endsAt) await delay(50)
      const state = hasEnded(child) ? `ended with ${child.exitCode ?? child.signalCode}` : 'timed out'
      return (
        pattern.exec(output) ??
        assert.fail(`${child.spawnargs.join(' ')} ${state} before ${pattern}:\n${output}`)
      )
    },
    stop: () => stopProcess(child, stopSignal),
    [Symbol.asyncDispose]: async () => void (await stopProcess(child, stopSignal)),
  }
}

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null

/** Waits for the end of the process, and returns its exit code. */
export async function stopProcess(
  child: ChildProcess,
  signal: NodeJS.Signals = 'SIGTERM',
): Promise<number | null> {
  if (!hasEnded(child) && child.kill(signal)) await once(child, 'exit')
  return child.exitCode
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
