import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runSuite } from './run-suite.ts'

for (const [what, code, problem] of [
  ['passes', "test('a', () => {})", undefined],
  ['fails', "test('a', () => { throw new Error() })", 'ended with exit code 1'],
  ['skips a test', "test('a', () => {}); test('b', t => t.skip('needs Caddy'))", 'skipped b (needs Caddy)'],
  ['skips a group', "describe('c', { skip: 'needs root' }, () => {})", 'skipped c (needs root)'],
])
  test(`the result of a long suite that ${what}`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-suite-'))
    const command = join(folder.path, 'suite.mjs')
    await writeFile(command, `import { describe, test } from 'node:test'\n${code}`)
    // With this variable, the suite would report to the runner of this test.
    const env = { NODE_TEST_CONTEXT: undefined }
    assert.equal(await runSuite({ command, env }, { args: [], stdio: 'ignore' }), problem)
  })
