// Runs the steps of a guide on a server, and compares their output.

import assert from 'node:assert/strict'
import type { Server } from '../bed/servers.ts'
import { outputOf, until } from '../harness/processes.ts'
import { assertOutput, type Step } from '../manual/examples.ts'

type Shell = Pick<Server, 'address' | 'run'>

interface Adaptation {
  /** Shell text before and after the command. */
  readonly before?: string
  readonly after?: string
  /** Texts of the guide, and what stands for them here. */
  readonly replaced?: Readonly<Record<string, string>>
  readonly code?: number
}

/** Returns the output. A difference fails the suite only at its end, so that one run lists all outdated examples. */
export async function follow(
  server: Shell,
  step: Step | undefined,
  adaptation: Adaptation = {},
): Promise<string> {
  assert.ok(step?.output !== undefined, `the guide shows no output for ${step?.command}`)
  const { before = '', after = '', replaced, code = 0 } = adaptation
  const pairs = Object.entries({ ...replaced, '203.0.113.': server.address.replace(/\d+$/, '') })
  const adapt = (text: string): string => pairs.reduce((all, [from, to]) => all.replaceAll(from, to), text)
  const command = adapt(step.command)
  const result = await server.run(`${before} ${command} ${after} 2>&1`)
  console.log(`${Math.round(performance.now() / 1000)} s: ${step.command}\n${result.stdout}`)
  try {
    assert.equal(result.code, code)
    assertOutput({ command, output: adapt(step.output) }, result.stdout)
  } catch {
    console.log(`DIFFERENT: the exit code is ${result.code}. Expected ${code}, and:\n${step.output}`)
    process.exitCode = 1
  }
  return result.stdout
}

export const run = async (server: Shell, line: string): Promise<string> =>
  outputOf(await server.run(line), line)

export function prints(server: Shell, line: string, expected: RegExp): Promise<boolean> {
  return until(line, 180_000, async () => {
    assert.match((await server.run(line)).stdout, expected)
    return true
  })
}
