// Runs the commands of docs/tutorial.md and the quick steps of docs/white-paper.md word for word, and compares their
// output with the pages.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { labMissing } from '../conformance/tools.ts'
import { until } from '../harness/processes.ts'
import { startDevnetShell } from '../manual/devnet-shell.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { quickSections, runSections } from '../manual/white-paper-steps.ts'
import { toolsMissing } from '../tools.ts'

const skip = labMissing() || toolsMissing('curl', 'dig', 'redis-check-rdb')

/** Asks for the domain of the white paper when the resolver is ready or has ended, and then stops it. */
const secondResolver = {
  command: `inxt resolver >resolver.log 2>&1 &
    until grep -qsE '^(ready|error)' resolver.log; do sleep 0.2; done
    mail=$(dig @127.0.0.1 -p 5310 +short +time=60 example.test MX); kill $!; wait; cat resolver.log; echo "$mail"`,
  output: '127.0.0.1:5300 is taken…\n…\nready: 127.0.0.1:5310\n…\n10 mail.example.test.',
}

test('the guides for a devnet work as written', { skip }, async t => {
  await using stack = new AsyncDisposableStack()
  const [start, ...steps] = await stepsIn('tutorial.md')
  const shell = await startDevnetShell(start!.command, stack)
  assertOutput(start!, shell.banner)
  const killing = steps.findIndex(({ command }) => command.startsWith('kill'))

  await t.test('the tutorial publishes a site', async () => {
    for (const step of steps.slice(0, killing)) await shell.run(step)
  })
  await t.test('the steps of the white paper', () => runSections(shell, quickSections))
  await t.test('a second resolver needs no option', async () => void (await shell.run(secondResolver)))
  await t.test('the tutorial kills an edge', async () => {
    const [kill, ...later] = steps.slice(killing)
    assert.match(kill!.command, /PID/)
    const processId = /^ +5 +127\.0\.1\.5:.* (\d+)$/m.exec(shell.banner)![1]!
    await shell.run({ ...kill, command: kill!.command.replace('PID', processId) })
    // The page tells the reader to wait until the other edges have noticed the failure.
    for (const step of later) await until(step.command, 60_000, () => shell.run(step))
  })
})
