import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getsShield } from './default-shield.ts'
import { isRemote, proxySiteFiles } from './proxy-site.ts'

test('a new site gets a shield, and an existing one keeps what it has', () => {
  const origin = 'https://origin.example.com'
  const live = (shield?: boolean) => ({
    origins: [origin],
    rules: proxySiteFiles({ origin, shield }).get('_proxy.json')!,
  })
  const sites = [
    { origins: [], rules: '' },
    live(true),
    live(),
    live(false),
    { origins: [origin], rules: '' },
  ]
  assert.deepEqual(sites.map(getsShield), [true, true, false, false, false])
})

test('only a server on another machine gets a shield by default', () => {
  const remote = ['https://origin.example.com', 'http://192.0.2.1:8080', 'http://localhost.example.com']
  const others = ['http://127.0.0.1:3000', 'http://LOCALHOST', 'http://[::1]:80', 'tunnel:nas', 'app:shop']
  assert.deepEqual([...remote, ...others].filter(isRemote), remote)
})
