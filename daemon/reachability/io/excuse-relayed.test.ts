import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import type { PortFaults, Prober } from '../../../overlay/health/edge-probes.ts'
import { TestEdges } from '../../../overlay/io/testing-channel.ts'
import { excuseRelayed } from './excuse-relayed.ts'

test('closed ports of a relayed edge count from the moment when its visitors stay away', async t => {
  await using edges = new TestEdges()
  const [juror, edge] = [await edges.add(), await edges.add()]
  const state = { hasVisitors: true, isAccused: false, closed: ['HTTP', 'HTTPS'] as PortFaults['closed'] }
  const evidence = { hasVisitors: () => state.hasVisitors, accuses: () => state.isAccused }
  excuseRelayed(edge.channel, silentLog, evidence)
  const direct = { ports: async () => ({ closed: state.closed, failing: [] }) } as unknown as Prober
  const prober = excuseRelayed(juror.channel, silentLog, evidence)(edge.peer, direct)
  const closedCount = async (change: Partial<typeof state>): Promise<number> => {
    Object.assign(state, change)
    return (await prober.ports(false)).closed.length
  }
  assert.equal(await closedCount({}), 2, 'the route works, so a firewall is the cause')
  t.mock.method(juror.channel.routes, 'broken', () => new Map([[edge.peer, 'relay']]))
  assert.equal(await closedCount({}), 0)
  assert.deepEqual([await prober.site('shop'), await prober.speed()], ['unclear', 'unclear'])
  assert.equal(await closedCount({ isAccused: true }), 2, 'the relay finds a fault too')
  assert.equal(await closedCount({ isAccused: false }), 0)
  assert.equal(await closedCount({ hasVisitors: false }), 2)
  assert.equal(await closedCount({ hasVisitors: true }), 2)
  assert.equal(await closedCount({ closed: [] }), 0)
  assert.equal(await closedCount({ closed: ['HTTP'] }), 0)
})
