// A short `npm run test:long -- chaos --neighbours` at a tenth of the rates, because other tests run beside it. In two
// minutes of ordinary load the memory of the edges does not go on growing. Then misuse of all kinds breaks no request
// of ordinary visitors, the status of an edge names no client, and no edge returns a name that the registry does not
// prove.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { misuses } from '../chaos/neighbours/misuse.ts'
import { namespaceMissing } from '../conformance/tools.ts'
import { ran } from '../harness/processes.ts'

test('edges serve ordinary visitors in constant memory, also beside clients that misuse them', {
  skip: namespaceMissing(),
}, async () => {
  const words = ['--minutes', '2.1', '--quiet', '0.95', '--rate', '0.1', '--json']
  // Test inputs: test/chaos/neighbours/run.ts
  const args = ['test/chaos/neighbours/run.ts', ...words]
  const { stdout, stderr } = await ran(process.execPath, args, { timeoutMs: 580_000 })
  assert.notEqual(stdout, '', stderr)
  const { failures, growth, misuse } = JSON.parse(stdout) as {
    failures: string[]
    growth: string[]
    misuse: Record<string, number>
  }
  assert.deepEqual([...failures, ...growth], [])
  assert.deepEqual(Object.keys(misuse), Object.keys(misuses))
  assert.ok(!Object.values(misuse).includes(0), JSON.stringify(misuse))
})
