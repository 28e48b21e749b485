import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { type OriginChange, RuleFiles, requireValidRules } from './origin-settings.ts'
import { proxySiteFiles } from './proxy-site.ts'

const origin = 'https://a.example'
const redirects = `/* ${origin}/:splat 200!\n`

async function rulesAfter(change: OriginChange, files: Record<string, string>): Promise<string> {
  const { root, get } = await buildFixture({ _redirects: redirects, ...files })
  return (await RuleFiles.read(get, formatCid(root))).changed(change).get('_proxy.json')!
}

test('the concurrency is set and removed, and the other settings stay', async () => {
  for (const origin of ['https://a.example', 'tunnel:home']) {
    const kept = { shield: true, headers: { 'X-A': 'b' }, balance: 'address', restartWait: '5s' } as const
    const filesWith = (concurrency?: number) =>
      Object.fromEntries(proxySiteFiles({ origin, ...kept, concurrency }))
    assert.equal(await rulesAfter({ concurrency: 4 }, filesWith()), filesWith(4)['_proxy.json'])
    assert.equal(await rulesAfter({ concurrency: 'automatic' }, filesWith(4)), filesWith()['_proxy.json'])
  }
})

test('the concurrency goes to the entry of the origin, however the file spells it', async () => {
  const originsAfter = async (...args: Parameters<typeof rulesAfter>) =>
    JSON.parse(await rulesAfter(...args)).origins
  const files = { '_proxy.json': '// Ours\n{ "origins": { "https://A.example/": { "http2": true } } }' }
  assert.deepEqual(await originsAfter({ concurrency: 4 }, files), {
    'https://A.example/': { http2: true, concurrency: 4 },
  })
  assert.equal(await rulesAfter({ concurrency: 'automatic' }, files), files['_proxy.json'])
  assert.deepEqual(await originsAfter({ concurrency: 4, url: 'https://b.example' }, {}), {
    'https://b.example': { concurrency: 4 },
  })
})

test('a concurrency that is out of range, or for one of several origins, is refused', async () => {
  await assert.rejects(rulesAfter({ concurrency: 100_001 }, {}), /concurrency/)
  const several = { _redirects: `/b/* https://b.example/:splat 200!\n${redirects}` }
  await assert.rejects(rulesAfter({ concurrency: 4 }, several), /several origins/)
})

test('the check of the rules names each wrong field', () => {
  const text = JSON.stringify({ cache: [{ path: 'lib/*', lifetime: '5 minutes' }] })
  assert.throws(() => requireValidRules(text), /cache\[0\]\.path.*\n.*cache\[0\]\.lifetime must be seconds/)
  assert.equal(requireValidRules('{}'), '{}')
})
