import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLog as log } from '../../base/io/log.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { noDraw } from '../../overlay/daily-draw.ts'
import { nodeOf } from '../../registry-contract/names/label.ts'
import { createRegistry } from '../../registry-contract/names/registry.ts'
import { proofFixture } from '../../registry-contract/proofs/testing-proofs.ts'
import { drawLifeMs } from './io/attesters.ts'
import { NameDigests, recordDigest } from './io/name-digests.ts'
import { readProof } from './name-records.ts'
import { ProvedNames } from './proved-names.ts'

test('a proved name never goes back, and ends when the endpoints overtake it', async () => {
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'inxt-proved-'))
  stack.defer(() => rm(folder, { recursive: true }))
  const contracts = { NameRegistry: '0x1', NameRegistrar: '0x2', EdgeRegistry: '0x3', DomainClaims: '0x4' }
  const registry = createRegistry({ chainId: 1, suffixNode: nodeOf('inxt'), contracts })
  const digests = new NameDigests(registry, nodeOf('inxt'))
  const names = await ProvedNames.open(
    { folder, log, stack, settings: settingsFrom([]) },
    { network: 'here', registry, onChange: labels => digests.changed(labels) },
  )
  const { bytes, target } = proofFixture('mysite')
  const record = await readProof(bytes, target)
  const add = (number: number, sequence: number): number | undefined => {
    names.add(new Map([['mysite', { ...record, sequence, block: { ...record.block, number } }]]), 5000)
    return registry.lookup('mysite', 0)?.sequence
  }
  const empty = await digests.root()
  assert.deepEqual([add(20, 7), add(19, 6), add(21, 8)], [7, 7, 8])
  assert.deepEqual([...registry.names()].map(recordDigest), [recordDigest({ ...record, sequence: 8 })])
  assert.equal(registry.nameCount(), 1)
  assert.notEqual(await digests.root(), empty)

  registry.apply({ number: 21, hash: '0x', parentHash: '0x', logs: [] })
  names.prune()
  assert.deepEqual([add(21, 8), await digests.root()], [undefined, empty])

  assert.equal(add(1e12, 9), 9)
  names.prune(5001)
  assert.equal(registry.lookup('mysite', 0), undefined, 'an invented block number does not last')

  const draw = { ...noDraw, seed: 'seed' }
  names.confirmDraw(draw, 0)
  assert.deepEqual([names.draw(drawLifeMs - 1), names.draw(drawLifeMs)], [draw, noDraw])
})
