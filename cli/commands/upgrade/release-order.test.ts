import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import { requireCurrentPeers, requireWayBack } from './release-order.ts'
import { writeNote } from './upgrade-note.ts'

test('a release before the previous one returns only to data that no newer one has served from', async () => {
  using data = mkdtempDisposableSync(join(tmpdir(), 'inxt-release-order-'))
  const old = '0.9.0 (commit a819205)'
  await requireWayBack(old, data.path)
  await writeNote(data.path, { release: 'with the data format 2', starting: '0.10.0' })
  await requireWayBack(old, data.path)
  await writeNote(data.path, { release: '0.10.0' })
  for (const folder of [data.path, undefined]) {
    await assert.rejects(requireWayBack(old, folder), {
      code: 'edge/not-upgraded',
      hint: /0\.10\.0, or restore a backup/,
    })
    await requireWayBack('0.10.0 (commit 9a3ca67)', folder)
  }
})

test('an upgrade stops beside another edge of release 0.9.0, but not for its own or a stopped one', async t => {
  let version = '0.9.0'
  const server = createPinnedServer((request, response) => {
    const body = request.url === '/inxt/edges' ? { edges: [edge] } : { version }
    response.writeHead(version === 'stopped' && 'version' in body ? 503 : 200).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const own = {
    address: '127.0.0.1',
    httpPort: (server.address() as AddressInfo).port,
    peerKey: server.peerKey,
  }
  const owner = `0x${'1'.repeat(40)}`
  const edge: object = {
    ...own,
    owner,
    operatorKey: owner,
    addresses: [own.address],
    dnsPort: 0,
    httpsPort: 0,
    overlayPort: 0,
  }
  await assert.rejects(requireCurrentPeers(own, '127.0.0.2'), {
    code: 'edge/not-upgraded',
    hint: /0\.10\.0 first/,
  })
  await requireCurrentPeers(own, own.address)
  for (version of ['0.10.0', '0.11.0', 'stopped']) await requireCurrentPeers(own, '127.0.0.2')
})
