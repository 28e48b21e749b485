// Runs the programs of an upgrade, without blocking the spinner of its steps.

import { spawn } from 'node:child_process'
import { Fault } from '../../../base/fault.ts'

const keptMax = 1024 * 1024

/** Resolves to the standard output. Fault edge/not-upgraded quotes the end of all output. */
export function runProgram(
  [program, ...args]: readonly string[],
  { timeoutMs = 0, ignoresTerminal = false } = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program!, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: timeoutMs,
      detached: ignoresTerminal,
    })
    const output = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', text => {
        output[name] = (output[name] + text).slice(-keptMax)
      })
    const fail = (why: string): void =>
      reject(new Fault('edge/not-upgraded', `\`${[program, ...args].join(' ')}\` ${why}`))
    child.on('error', ({ message }) => fail(`did not run: ${message}`))
    child.on('close', code => {
      if (code === 0) resolve(output.stdout.trim())
      else if (child.killed) fail(`timed out after ${timeoutMs / 1000} s`)
      else fail(`failed: ${(output.stdout + output.stderr).trim().slice(-1500)}`)
    })
  })
}

/** The timeout covers the stop of an edge, and a start that reads a long chain. */
export const systemctl = (...args: string[]): Promise<string> =>
  runProgram(['systemctl', ...args], { timeoutMs: 900_000, ignoresTerminal: true })

export const propertyOf = (unit: string, name: string): Promise<string> =>
  systemctl('show', '--value', '--property', name, unit)
