import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import { test } from 'node:test'
import { multiaddr } from '@multiformats/multiaddr'
import { eventually } from '../../base/io/eventually.ts'
import { openHost } from './libp2p-host.ts'
import { freshIdentity } from './testing-identity.ts'

async function openLimited(connectionsPerNetworkMax: number) {
  const identity = await freshIdentity()
  return openHost({ identity, host: '127.0.0.1', port: 0, connectionsMax: 64, connectionsPerNetworkMax })
}

/** Opens TCP connections from 127.0.1.0/24 that never send anything. */
function openSilent(port: number, count: number): { sockets: Socket[]; openCount(): number } {
  const sockets = Array.from({ length: count }, (_, i) => {
    const socket = connect({ port, host: '127.0.0.1', localAddress: `127.0.1.${i + 1}` })
    return socket.on('error', () => {}).resume()
  })
  return { sockets, openCount: () => sockets.filter(socket => socket.readyState === 'open').length }
}

test('one network cannot hold the connections of all others', async () => {
  const host = await openLimited(4)
  const other = await openLimited(4)
  const { sockets, openCount } = openSilent(host.address.port, 40)
  try {
    await eventually('the connections above the limit are closed', () => openCount() === 4)
    const to = multiaddr(`/ip4/127.0.0.1/tcp/${host.address.port}/p2p/${host.node.peerId}`)
    assert.equal((await other.node.dial(to)).status, 'open')
    for (const socket of sockets) socket.destroy()
    const later = openSilent(host.address.port, 40)
    sockets.push(...later.sockets)
    await eventually('closed connections made room for others', () => later.openCount() === 4)
  } finally {
    for (const socket of sockets) socket.destroy()
    await Promise.all([host.close(), other.close()])
  }
})

test('a host forgets a peer that has left', async t => {
  const host = await openLimited(4)
  t.after(() => host.close())
  const other = await openLimited(4)
  const isKnown = () => host.node.peerStore.has(other.node.peerId)
  await other.node.dial(multiaddr(`/ip4/127.0.0.1/tcp/${host.address.port}/p2p/${host.node.peerId}`))
  await eventually('the peer is known', isKnown)
  await other.close()
  await eventually('the peer is forgotten', async () => !(await isKnown()))
})

test('the Fault names the cause if a host cannot listen', async () => {
  const identity = await freshIdentity()
  const host = await openHost({ identity, host: '127.0.0.1', port: 0 })
  try {
    await assert.rejects(openHost({ identity, ...host.address }), { code: 'net/port-taken' })
    await assert.rejects(openHost({ identity, host: '192.0.2.1', port: 0 }), { code: 'config/invalid' })
    const behindNat = await openHost({ identity, host: '192.0.2.1', port: 0, listenHost: '127.0.0.1' })
    assert.equal(behindNat.address.host, '192.0.2.1')
    await behindNat.close()
  } finally {
    await host.close()
  }
})
