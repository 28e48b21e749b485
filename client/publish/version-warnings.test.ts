import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { versionWarnings } from './version-warnings.ts'

async function warningsOf(tree: Tree): Promise<string> {
  const { get, root } = await buildFixture(tree)
  return (await versionWarnings(get, root)).join('\n')
}

test('a version gets a warning for each secret and for each error in its rules', async () => {
  const fallback = '/* /index.html 200\n'
  assert.equal(await warningsOf({ 'index.html': 'a', _redirects: fallback, _headers: '' }), '')
  assert.match(
    await warningsOf({ _redirects: `${fallback}/a /b 999\n` }),
    /^the edges ignore all of _redirects because of an error in line 2: the status "999"/,
  )
  assert.match(await warningsOf({ '_proxy.json': '{' }), /^the site is closed/)
  assert.match(await warningsOf({ '.env': 'A=1', '.git': { config: 'a' } }), /read \.env,.*\n.*read \.git,/)
})
