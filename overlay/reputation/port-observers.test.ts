import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../peer-id.ts'
import { decodeReport, encodeReport } from '../records/value-formats.ts'
import { bitsOf, type CheckedPort, closedPorts, closedPortsIn, createRing } from './port-observers.ts'

const peers = ['c', 'a', 'e', 'b', 'd'] as PeerId[]

test('every edge has up to three observers, which know the edges that they observe', () => {
  for (let count = 0; count <= peers.length; count++) {
    const some = peers.slice(0, count)
    const ring = createRing(some)
    for (const peer of some) {
      const observers = ring.observersOf(peer)
      assert.equal(new Set(observers).size, Math.min(3, count - 1))
      assert.ok(!observers.includes(peer))
      for (const observer of observers) assert.ok(ring.observedBy(observer).includes(peer))
    }
  }
  assert.deepEqual(createRing(peers).observersOf('x' as PeerId), [])
})

test('bits name ports, and survive their record', () => {
  const rows: CheckedPort[][] = [[], ['DNS'], ['HTTP'], ['DNS', 'HTTP', 'HTTPS']]
  for (const ports of rows) {
    const value = encodeReport({ verified: 5, unanswered: 1, wrong: 1, closedPorts: bitsOf(ports) })
    assert.deepEqual(closedPortsIn(decodeReport(value).closedPorts), ports)
  }
})

test('a majority of the observers decides, and nobody else', () => {
  const [a, b, c, x] = ['a', 'b', 'c', 'x'] as PeerId[]
  const report = (publisher: PeerId | undefined, ...closed: CheckedPort[]) => ({
    publisher: publisher!,
    closed,
  })
  const rows: [observers: PeerId[], reports: ReturnType<typeof report>[], closed: CheckedPort[]][] = [
    [[a!], [report(a, 'HTTP')], ['HTTP']],
    [[a!, b!], [report(a, 'HTTP')], []],
    [[a!, b!, c!], [report(a, 'HTTP'), report(b, 'HTTP', 'DNS')], ['HTTP']],
    [[a!, b!, c!], [report(a, 'HTTP'), report(x, 'HTTP')], []],
    [[], [report(x, 'HTTP')], []],
  ]
  for (const [observers, reports, closed] of rows) assert.deepEqual(closedPorts(observers, reports), closed)
})
