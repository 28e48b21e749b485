import assert from 'node:assert/strict'
import { test } from 'node:test'
import { wideQueries } from '../../overlay/pgrid/queries/query-context.ts'
import { wideGridTuning } from '../../overlay/pgrid/structure/structure-options.ts'
import { syntheticRtts } from '../io/latency.ts'
import { recordKeysOf, simulateLookups } from './lookups.ts'
import { RecordPositions } from './record-positions.ts'

test('peers that join one after the other find every record, also after a tenth has failed', () => {
  const sites = Array.from({ length: 400 }, (_, i) => `site${i}`)
  const { healthy, partitions, peersMin, reduced } = simulateLookups({
    size: 100,
    seed: 1,
    sites,
    rttMs: syntheticRtts.rttMs,
    isConnecting: false,
    structure: wideGridTuning,
    queries: wideQueries,
    records: new RecordPositions(sites.flatMap(recordKeysOf), 2 * sites.length),
  })
  assert.ok(partitions >= 5 && partitions <= 20, `${partitions} partitions`)
  assert.ok(peersMin >= 3, `a partition with ${peersMin} peers`)
  for (const { foundPercent, framesPerLookup, hopsMean } of [healthy, reduced]) {
    assert.equal(foundPercent, 100)
    assert.ok(hopsMean > 0 && hopsMean < 1.2, `${hopsMean} hops`)
    assert.ok(framesPerLookup < 8, `${framesPerLookup} frames for each look-up`)
  }
})
