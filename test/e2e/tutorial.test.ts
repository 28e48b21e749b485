// Runs the commands of docs/tutorial.md word for word, and compares their output with the page. A network namespace
// lets the devnet use its default ports.

import assert from 'node:assert/strict'
import { chmod, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { openNamespace } from '../conformance/namespace.ts'
import { labMissing } from '../conformance/tools.ts'
import { inxtPath, projectRoot, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

interface Step {
  readonly command: string
  readonly output: string
}

async function readSteps(): Promise<Step[]> {
  const page = await readFile(join(projectRoot, 'docs', 'tutorial.md'), 'utf8')
  return [...page.matchAll(/^```console\n(.*?)^```/gms)]
    .flatMap(([, block]) => block!.split(/^\$ /m).slice(1))
    .map(text => ({ command: text.slice(0, text.indexOf('\n')), output: text.slice(text.indexOf('\n') + 1) }))
}

/** Empty lines and repeated spaces are ignored. "…" matches any text in a line, or any lines if it stands alone. */
function assertOutput({ command, output }: Step, actual: string): void {
  const linesOf = (text: string): string[] =>
    text
      .split('\n')
      .map(line => line.trim().replaceAll(/ +/g, ' '))
      .filter(Boolean)
  const pattern = linesOf(output).map(line =>
    line === '…' ? '(.*\n)*' : `${line.replaceAll(/[.*+?^$|()[\]{}\\]/g, '\\$&').replaceAll('…', '.*')}\n`,
  )
  const text = linesOf(actual).map(line => `${line}\n`)
  assert.match(text.join(''), new RegExp(`^${pattern.join('')}$`), `$ ${command}\n${actual}`)
}

test('the tutorial works as written', { skip: labMissing() || toolsMissing('curl', 'dig') }, async () => {
  await using stack = new AsyncDisposableStack()
  const namespace = await openNamespace([], '127.0.0.1', stack)
  const { folder } = namespace
  const program = `#!/bin/sh\nexec '${process.execPath}' '${inxtPath}' "$@"\n`
  await chmod(await namespace.file('inxt', program), 0o755)
  const variables = `PATH="$PWD:$PATH" NO_COLOR=1 XDG_CONFIG_HOME='${folder}/config'`
  const shell = (command: string): string[] => ['-c', `export ${variables}; ${command}`]

  const [start, ...steps] = await readSteps()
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
