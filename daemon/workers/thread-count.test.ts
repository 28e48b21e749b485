import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathBytesPerWorker, workerCount } from './thread-count.ts'

for (const [setting, cores, gib, platform, threads] of [
  [0, 1, 1, 'linux', 1],
  [0, 3, 8, 'linux', 1],
  [0, 4, 8, 'linux', 3],
  [0, 16, 32, 'linux', 15],
  [0, 64, 256, 'linux', 16],
  [0, 64, 1, 'linux', 2],
  [0, 64, 0.25, 'linux', 1],
  [0, 16, 32, 'darwin', 1],
  [0, 16, 32, 'win32', 1],
  [1, 16, 32, 'linux', 1],
  [2, 1, 1, 'linux', 2],
] as const)
  test(`http.workers ${setting} with ${cores} cores, ${gib} GiB and ${platform}: ${threads}`, () =>
    assert.equal(
      workerCount({ 'http.workers': setting }, { cores, platform, memoryBytes: gib * 2 ** 30 }),
      threads,
    ))

for (const [workers, gib, mib] of [
  [1, 1, 24],
  [1, 4, 64],
  [3, 24, 128],
  [15, 8, 24],
  [1, 256, 256],
] as const)
  test(`each of ${workers} workers keeps ${mib} MiB of paths on a machine with ${gib} GiB`, () => {
    const machine = { cores: 16, platform: 'linux', memoryBytes: gib * 2 ** 30 }
    assert.equal(pathBytesPerWorker(workers, machine), mib * 2 ** 20)
  })
