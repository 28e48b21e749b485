import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import { profileName } from '../../../client/network/network-profile.ts'
import { why } from './why.ts'

const file = new URL('../../../test/releases/0.10.0/responses.json', import.meta.url)
const status = JSON.parse(readFileSync(file, 'utf8'))['GET /inxt/status']

// Edges on loopback have no location, so a real one would report no area.
test('the source of the database is credited if the edge has placed the client', async t => {
  let area: string | undefined
  const answer = { name: 'shop', client: '193.0.6.0/24', source: 'geography', addresses: [], candidates: [] }
  const server = createPinnedServer(({ url }, response) =>
    response.end(JSON.stringify(url === '/inxt/status' ? status : { ...answer, area })),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const httpPort = (server.address() as AddressInfo).port
  const edges = [{ address: '127.0.0.1', httpPort, dnsPort: 0, peerKey: server.peerKey, pid: process.pid }]
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-why-'))
  const profile = { version: 1, suffix: 'inxt', rpc: '', addressesFile: 'none', walletFile: 'none', edges }
  writeFileSync(join(folder.path, profileName), JSON.stringify(profile))

  let printed = ''
  const write = process.stdout.write.bind(process.stdout)
  // The test runner sends its own messages as bytes.
  t.mock.method(process.stdout, 'write', (chunk: string | Uint8Array) =>
    typeof chunk === 'string' ? Boolean((printed += chunk)) : write(chunk),
  )
  await why('shop', { data: folder.path, json: false })
  assert.doesNotMatch(printed, /DB-IP/)
  area = 'NL'
  await why('shop', { data: folder.path, json: false })
  assert.match(printed, /\(NL\).*IP Geolocation by DB-IP, https:\/\/db-ip\.com/s)
})
