import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startEdge } from '../io/testing-proxy.ts'

test('a browser gets the cookie of a preview only over HTTPS, where the host has it', async t => {
  const host = 'abcdefgh--shop.ipfs.cdn.example.org'
  const privacy = { isTeam: () => true, accessTo: async () => 'linked' as const }
  for (const [httpsPort, has, accept, expected] of [
    [443, true, 'text/html', [308, `https://${host}/?inxt-preview=a`, false]],
    [443, false, 'text/html', [303, `http://${host}/`, true]],
    [0, true, 'text/html', [303, `http://${host}/`, true]],
    [443, true, '*/*', [200, undefined, true]],
  ] as const) {
    const ingress = { privacy, httpsPort, hasCertificate: () => has }
    const { send } = await startEdge(t, { files: { 'index.html': 'draft' }, ingress })
    const { status, headers } = await send('/?inxt-preview=a', { headers: { host, accept } })
    assert.deepEqual([status, headers.location, 'set-cookie' in headers], expected)
  }
})
