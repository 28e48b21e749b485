import assert from 'node:assert/strict'
import { test } from 'node:test'
import { proxyFor } from './https-proxy.ts'

test('NO_PROXY names hosts, domains, addresses, networks and ports', () => {
  const rows: [list: string, direct: string[], proxied: string[]][] = [
    ['', ['localhost', '127.0.1.1', '::1'], ['example.org', '192.0.2.1']],
    ['*', ['example.org', '192.0.2.1'], []],
    [
      'Example.org, .a.test *.b.test',
      ['example.org', 'x.example.org', 'a.test', 'x.b.test'],
      ['badexample.org'],
    ],
    ['192.0.2.1,10.0.0.0/8,fd00::/8', ['192.0.2.1', '10.9.9.9', 'fd00::1'], ['192.0.2.11', '2001:db8::1']],
    ['192.0.2.1:443,192.0.2.2:80,[2001:db8::1]:443', ['192.0.2.1', '2001:db8::1'], ['192.0.2.2']],
    [',,:,[,/,2.1,10.0.0.0/99', [], ['example.org', '192.0.2.1', '10.0.0.1']],
  ]
  for (const [NO_PROXY, direct, proxied] of rows) {
    const env = { HTTPS_PROXY: 'proxy:3128', NO_PROXY }
    assert.deepEqual(
      [...direct, ...proxied].filter(host => proxyFor(host, 443, env)),
      proxied,
      NO_PROXY,
    )
  }
  assert.equal(proxyFor('example.org', 443, { https_proxy: 'lower', HTTPS_PROXY: 'upper' }), 'lower')
})
