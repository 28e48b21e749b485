import assert from 'node:assert/strict'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { testClock } from '../../overlay/testing-peers.ts'
import { parsePrefix } from '../../resolver/selection/client-subnet.ts'
import type { LiveEdge } from '../live-edges.ts'
import { dataFolder, idle, testEdge, withoutAreas } from './io/testing-selector.ts'
import { type EdgeSelector, openEdgeSelector } from './select-edges.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const folder = dataFolder(stack)

const edges = ['west', 'east', 'south'].map((name, i) =>
  testEdge(name, `203.0.113.${i + 1}`, `2001:db8::${i + 1}`),
)
const nameOf = ({ peer }: LiveEdge): string => peer

function open(
  self: string,
  { words = {}, live = () => edges, meter = createMeter() } = {},
): Promise<EdgeSelector> {
  const log = createLog({ name: 'test', level: 'silent' })
  const settings = settingsFrom([{ source: 'test', values: words }])
  return openEdgeSelector(
    { settings, folder, log, meter, stack, onReload() {} },
    {
      ...withoutAreas,
      clock: testClock(),
      self,
      serving: live,
      rttMs: peer => (peer === self ? 0 : 100),
      coordinateOf: () => undefined,
      openRequests: () => async () => idle,
      loads: new Map(),
      ownLoad: () => 0,
    },
  )
}

const client = parsePrefix('198.51.100.0/24')!
const named = (clients: EdgeSelector, of = client, countMax = 3): string =>
  clients.nearestEdges(of, countMax).map(nameOf).join()

describe("the operator's map", () => {
  const file = join(folder, 'map')
  const words = { 'clients.map': file }

  test('takes precedence over distances, in proportion, and names serving edges only', async () => {
    await writeFile(file, '198.51.100.0/25 = 203.0.113.1*3 2001:db8::3\n0.0.0.0/0 = 203.0.113.2\n')
    let live = edges
    const south = await open('south', { words, live: () => live })
    const half = parsePrefix('198.51.100.0/25')!
    const firsts = Array.from({ length: 100 }, () => named(south, half, 1))
    const west = firsts.filter(name => name === 'west').length
    assert.ok(west >= 73 && west <= 77, `${west} of 100`)
    assert.match(named(south, half), /^(west,south|south,west)$/)
    assert.equal(south.scopeBits(half), 25)
    assert.deepEqual([named(south, parsePrefix('9.0.0.0/8')!), south.scopeBits(client)], ['east', 25])
    live = edges.slice(1)
    assert.equal(named(south, half), 'south')
    live = edges.slice(1, 2)
    assert.equal(named(south, half), 'east', 'a line without a serving edge has no effect')
  })

  test('applies to IPv6 prefixes; for AAAA, mapped edges with IPv6 come first', async () => {
    await writeFile(file, '2001:db8:1::/48 = 203.0.113.1 2001:db8::3\n198.51.100.0/24 = 203.0.113.1\n')
    const live = edges.map(edge => (nameOf(edge) === 'south' ? edge : { ...edge, ipv6: '' }))
    const south = await open('south', { words, live: () => live })
    const six = parsePrefix('2001:db8:1:2::/64')!
    assert.match(named(south, six), /^(west,south|south,west)$/)
    assert.equal(south.scopeBits(six), 48)
    for (const asker of [six, client])
      assert.deepEqual(south.nearestEdges(asker, 3, true).map(nameOf), ['south'])
    const meter = createMeter()
    const west = await open('west', { words, meter, live: () => live.slice(0, 2) })
    assert.deepEqual(west.nearestEdges(client, 3, true), [], 'no edge has an IPv6 address')
    assert.equal(named(west), 'west')
    assert.deepEqual(meter.read(), { 'clients.ipv4.mapped': 1 }, 'an answer without edges is not counted')
  })

  test('is rejected at the start if it has errors; later the previous map stays', async () => {
    await writeFile(file, '198.51.100.0/24 = 203.0.113.1\n')
    const south = await open('south', { words })
    assert.equal(named(south), 'west')
    await writeFile(file, '198.51.100.0/24 = 203.0.113.2\n')
    await eventually('the file is reloaded', () => named(south) === 'east')
    await writeFile(file, 'nonsense\n')
    await assert.rejects(open('south', { words }), error => isFault(error, 'config/invalid'))
    await rm(file)
    await assert.rejects(open('south', { words }), error => isFault(error, 'config/unreadable'))
    assert.equal(named(south), 'east')
  })
})
