import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { ProxySettings } from '../../edge/sites/proxy-settings.ts'
import { assetWarning, withAssetRule } from './uncached-assets.ts'

test('only the own files of the start page are requested, and those without a lifetime are named', async () => {
  const html = `<a href="/once.png"></a><img src="https://other.example/a.png"><img src="/pixel"><img src="b.png?v=1">
    <link rel="stylesheet" href="/a.css"><script src="/a.js"></script><img src="/c.png">`
  const controls: Record<string, string> = { '/a.css': 'public, max-age=0', '/a.js': 'max-age=60' }
  const requested: string[] = []
  const warningWith = (otherwise: string) =>
    assetWarning('shop', 'shop.example', html, async path => {
      requested.push(path)
      const headers = { 'cache-control': controls[path] ?? otherwise }
      return { failure: undefined, status: 200, headers, body: Buffer.alloc(0) }
    })
  assert.match(
    (await warningWith(''))!,
    /for \/a\.css, \/b\.png, .* that are public: inxt proxy shop --cache-assets 1h$/,
  )
  assert.deepEqual(requested, ['/a.css', '/a.js', '/b.png?v=1'])
  controls['/a.css'] = 'max-age=1'
  assert.equal(await warningWith('private'), undefined)
})

test('the rule for assets spares special paths, precedes the rule for all paths, and exists once', () => {
  const before = [
    { path: '/private/*', bypass: true },
    { path: '/*', ignoreCookies: '_ga' },
  ]
  const cache = withAssetRule(withAssetRule(before, '5m'), '1h')
  assert.equal(cache.length, 6)
  const settings = new ProxySettings(parseProxyFile(JSON.stringify({ cache })).settings!)
  const ruleFor = (path: string) => settings.cacheRuleFor(path.split('/'))!
  assert.deepEqual([ruleFor('a/b/c.min.js').lifetime, ruleFor('c.png').ignoreCookies], [3600, ['_ga']])
  for (const name of ['a.pdf', 'a.zip', 'a.mp4', 'a.mp3', 'a.wasm', 'IMG_1.JPG'])
    assert.equal(ruleFor(name).lifetime, 3600, name)
  assert.deepEqual([ruleFor('private/c.png').bypass, ruleFor('page').lifetime], [true, undefined])
})
