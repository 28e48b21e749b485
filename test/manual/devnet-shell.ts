// A devnet with its default ports, in a network namespace, and a shell that runs the steps of a guide word for word.

import assert from 'node:assert/strict'
import { chmod, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { openNamespace } from '../conformance/namespace.ts'
import { inxtPath, processesNaming, projectRoot, stopProcess, until } from '../harness/processes.ts'
import { assertOutput, type Step } from './examples.ts'

export interface DevnetShell {
  /** Working directory of the commands. Like a checkout, it has the folder `examples`. */
  readonly folder: string
  /** Output of the devnet's start. */
  readonly banner: string
  /** Fails unless the step succeeds with its output. */
  run(step: Step): Promise<true>
}

const stepMs = 600_000

/** `prefix` is a program that runs each command, the devnet's too. */
export async function startDevnetShell(
  command: string,
  stack: AsyncDisposableStack,
  prefix: readonly string[] = [],
): Promise<DevnetShell> {
  const namespace = await openNamespace([], '127.0.0.1', stack)
  const { folder } = namespace
  const program = `#!/bin/sh\nexec '${process.execPath}' '${inxtPath}' "$@"\n`
  await chmod(await namespace.file('inxt', program), 0o755)
  await symlink(join(projectRoot, 'examples'), join(folder, 'examples'))
  const variables = `PATH="$PWD:$PATH" NO_COLOR=1 XDG_CONFIG_HOME="$PWD/config" XDG_CACHE_HOME="$PWD/cache"`
  const shell = (line: string): string[] => [
    ...prefix,
    'sh',
    '-c',
    `cd '${folder}'; export ${variables} no_proxy='*'; ${line}`,
  ]
  const devnet = await namespace.start('devnet', 'env', shell(`exec ${command}`))
  // The namespace would kill it before Podman has removed its containers and mounts.
  stack.defer(async () => {
    await stopProcess(devnet)
    await until('all programs have ended', 120_000, async () => {
      return (await processesNaming(folder)).length === 0 || undefined
    })
  })
  const banner = await until('the devnet is up', 240_000, async () => {
    const log = await namespace.logOf('devnet')
    return log.includes('Ctrl-C') ? log : undefined
  })
  return {
    folder,
    banner,
    async run(step) {
      const { code, stdout } = await namespace.run('env', shell(`(${step.command}) 2>&1`), stepMs)
      assert.equal(code, 0, `$ ${step.command}\n${stdout}`)
      assert.doesNotMatch(stdout, /✖/, step.command)
      assertOutput(step, stdout)
      return true
    },
  }
}
