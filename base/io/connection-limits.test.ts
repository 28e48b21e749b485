import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { describe, test } from 'node:test'
import { ConnectionLimiter } from './connection-limits.ts'

class FakeSocket extends EventEmitter {
  isDestroyed = false
  idleSince: number | undefined
  readonly remoteAddress: string | undefined
  constructor(remoteAddress: string | undefined, idleSince: number | undefined) {
    super()
    this.remoteAddress = remoteAddress
    this.idleSince = idleSince
  }
  destroy(): void {
    this.isDestroyed = true
    this.emit('close')
  }
}

function limiter(connectionsMax: number, connectionsPerNetworkMax: number) {
  const counts = { displaced: 0, refused: 0 }
  const connections = new ConnectionLimiter(
    { connectionsMax, connectionsPerNetworkMax, ipv4Bits: 24 },
    { displaced: () => counts.displaced++, refused: () => counts.refused++ },
  )
  const open = (address: string | undefined, idleSince?: number): FakeSocket => {
    const socket = new FakeSocket(address, idleSince)
    connections.admit(socket as unknown as Socket, () => socket.idleSince)
    return socket
  }
  return { connections, open, counts }
}

describe('connection limits', () => {
  test('a network at its limit loses its own idlest connection', () => {
    const { open, counts } = limiter(10, 2)
    const other = open('198.51.100.1', 1)
    const sockets = [open('192.0.2.1', 3), open('192.0.2.2', 2), open('192.0.2.3', 4)]
    assert.deepEqual(
      [other, ...sockets].map(socket => socket.isDestroyed),
      [false, false, true, false],
    )
    assert.deepEqual(counts, { displaced: 1, refused: 0 })
  })
  test('at the limit on all connections, the idlest of all is closed', () => {
    const { open } = limiter(2, 2)
    const [first, second] = [open('192.0.2.1', 5), open('198.51.100.1', 4)]
    open('203.0.113.1', 6)
    assert.deepEqual([first.isDestroyed, second.isDestroyed], [false, true])
  })
  test('a connection in use is never closed for a new one', () => {
    const { open, counts } = limiter(1, 1)
    const busy = open('192.0.2.1')
    const late = open('198.51.100.1', 1)
    assert.deepEqual([busy.isDestroyed, late.isDestroyed], [false, true])
    assert.deepEqual(counts, { displaced: 0, refused: 1 })
  })
  test('a closed connection frees its slot, and one without an address takes none', () => {
    const { open, counts } = limiter(1, 1)
    open('192.0.2.1').destroy()
    assert.equal(open(undefined).isDestroyed, true)
    assert.equal(open('192.0.2.1').isDestroyed, false)
    assert.deepEqual(counts, { displaced: 0, refused: 0 })
  })
  test('closeAll closes all', () => {
    const { connections, open } = limiter(4, 4)
    const sockets = [open('192.0.2.1'), open('198.51.100.1')]
    connections.closeAll()
    assert.ok(sockets.every(socket => socket.isDestroyed))
  })
})
