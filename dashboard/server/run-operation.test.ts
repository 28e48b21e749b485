import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { requireOperation } from './run-operation.ts'

test('the page can name no file, wallet or endpoint of the machine', () => {
  const site = 'mysite'
  const version = `b${'a'.repeat(58)}`
  const shown = { cid: version }
  const refused: [name: string, input: unknown][] = [
    ['publish', { folder: '/etc', site }],
    ['constructor', {}],
    ['site.check', undefined],
    ['site.check', {}],
    ['site.check', { site, server: '127.0.0.2' }],
    ['site.check', { site: '../other' }],
    ['version.diff', { before: '.', after: '..' }],
    ['version.promote', { site, version, shown, folder: '/etc' }],
    ['version.rollback', { site, version, shown, network: { rpc: 'http://127.0.0.1:1' } }],
    ['site.followOutput', { site, wallet: 'other.json' }],
    ['origin.connect', { site, shown, origin: 'https://example.com', ca: '/etc/hosts' }],
    ['origin.purge', { site, urls: Array.from({ length: 501 }, () => '/') }],
    ['rule.add', { site, shown: null, action: 'maintenance', options: { page: 'page.html' } }],
    ['rule.add', { site, shown: null, action: 'block', options: { addressFile: ['list.txt'] } }],
    ['rule.add', { site, shown: null, action: 'block', options: { exceptAddressFile: ['list.txt'] } }],
    ['site.statistics', { sites: [site], days: 401 }],
  ]
  for (const [name, input] of refused)
    assert.throws(
      () => requireOperation({ name, input }),
      error => isFault(error, 'input/invalid'),
      `${name} ${JSON.stringify(input)}`,
    )
  assert.deepEqual(requireOperation({ name: 'version.promote', input: { site, version, shown } }).input, {
    site,
    version,
    shown,
  })
})
