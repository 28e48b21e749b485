// Runs the commands of docs/tutorial.md word for word, and compares their output with the page. A network namespace
// lets the devnet use its default ports.

import assert from 'node:assert/strict'
import { chmod } from 'node:fs/promises'
import { test } from 'node:test'
import { openNamespace } from '../conformance/namespace.ts'
import { labMissing } from '../conformance/tools.ts'
import { inxtPath, until } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'

test('the tutorial works as written', { skip: labMissing() || toolsMissing('curl', 'dig') }, async () => {
  await using stack = new AsyncDisposableStack()
  const namespace = await openNamespace([], '127.0.0.1', stack)
  const { folder } = namespace
  const program = `#!/bin/sh\nexec '${process.execPath}' '${inxtPath}' "$@"\n`
  await chmod(await namespace.file('inxt', program), 0o755)
  const variables = `PATH="$PWD:$PATH" NO_COLOR=1 XDG_CONFIG_HOME='${folder}/config'`
  const shell = (command: string): string[] => ['-c', `export ${variables}; ${command}`]

  const [start, ...steps] = await stepsIn('tutorial.md')
  await namespace.start('devnet', 'sh', shell(`exec ${start!.command}`))
  const banner = await until('the devnet is up', 240_000, async () => {
    const log = await namespace.logOf('devnet')
    return log.includes('Ctrl-C') ? log : undefined
  })
  assertOutput(start!, banner)

  const processId = /^ +5 +127\.0\.1\.5:.* (\d+)$/m.exec(banner)![1]!
  let isEdgeKilled = false
  for (const step of steps) {
    const check = async (): Promise<true> => {
      const { code, stdout } = await namespace.run(
        'sh',
        shell(`(${step.command.replace('PID', processId)}) 2>&1`),
      )
      assert.equal(code, 0, `$ ${step.command}\n${stdout}`)
      assertOutput(step, stdout)
      return true
    }
    // The page tells the reader to wait until the other edges have noticed the failure.
    await (isEdgeKilled ? until(step.command, 60_000, check) : check())
    isEdgeKilled ||= step.command.startsWith('kill')
  }
  assert.ok(isEdgeKilled)
})
