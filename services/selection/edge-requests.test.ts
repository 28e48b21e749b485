import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { TestEdges } from '../../overlay/io/testing-channel.ts'
import type { LiveEdge } from '../live-edges.ts'
import { openLoadRequests } from './edge-requests.ts'

test('a report counts for the edge that sends it, and only registered edges can report', async () => {
  await using edges = new TestEdges()
  const [receiver, sender, stranger] = [await edges.add(), await edges.add(), await edges.add()]
  edges.addresses.delete(stranger.peer)
  const load = { load: 0.5, traffic: 3, trafficMax: null, priceMs: 0, penaltyMs: 0 }
  const reports: unknown[] = []
  const answer = (report: unknown) => {
    reports.push(report)
    return load
  }
  const [, fromSender, fromStranger] = [receiver, sender, stranger].map(({ channel }) =>
    openLoadRequests(channel, answer, silentLog),
  )
  const to = { peer: receiver.peer } as LiveEdge
  const report = { traffic: 3, penaltyMs: 1 }
  const inOtherName = { ...report, from: stranger.peer }
  assert.deepEqual(await fromSender!(to, inOtherName), load)
  await assert.rejects(fromSender!(to, { ...report, traffic: -1 }), { code: 'bytes/malformed' })
  await assert.rejects(fromStranger!(to, report), /not a registered edge/)
  assert.deepEqual(reports, [{ ...report, from: sender.peer }])
})
