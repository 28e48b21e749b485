import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createRegistry } from '../names/registry.ts'
import { blockHash, contracts, registration } from '../names/testing-events.ts'
import { createCheckpointFile } from './checkpoint-file.ts'

const owner = `0x${'0a'.repeat(20)}`

test('a failed write is repeated after growing pauses, and its success is reported', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-keeper-'))
  t.after(() => rm(folder, { recursive: true }))
  const blocked = join(folder, 'blocked')
  await writeFile(blocked, 'a file where a folder should be')
  let now = 0
  let recovered = 0
  const faults: string[] = []
  const options = {
    file: join(blocked, 'registry.bin'),
    checkpointMs: 1000,
    clock: { now: () => now },
    onFault: ({ code }: { code: string }) => faults.push(code),
    onRecovered: () => recovered++,
  }
  const registry = createRegistry(contracts)
  const logs = registration('first', owner)
  registry.apply({ number: 1, hash: blockHash(1, 0), parentHash: blockHash(0, 0), logs })
  const checkpoints = createCheckpointFile(options, registry)
  for (const [at, tries] of [
    [999, 0],
    [1000, 1],
    [2999, 1],
    [3000, 2],
    [6999, 2],
    [7000, 3],
  ] as const) {
    now = at
    await checkpoints.writeIfDue()
    assert.equal(faults.length, tries, `at ${at}`)
  }
  assert.deepEqual(new Set(faults), new Set(['state/unwritten']))
  await rm(blocked)
  await checkpoints.writeIfDue()
  assert.equal(recovered, 0)
  now = 15_000
  await checkpoints.writeIfDue()
  await checkpoints.write()
  assert.deepEqual([faults.length, recovered], [3, 1])
  // The next start reads the file.
  const next = createRegistry(contracts)
  await createCheckpointFile(options, next).read()
  assert.equal(next.head()?.hash, blockHash(1, 0))
})
