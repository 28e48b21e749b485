import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

/** Shrinks the heap, allocates, and prints the size of a semi-space in MiB. */
const allocation = `(async () => {
  gc({ type: 'major', flavor: 'last-resort' })
  const kept = []
  for (let i = 0; i < 1e6; i++) {
    kept[i % 1e5] = { list: [i] }
    if (i % 5000 === 0) await new Promise(setImmediate)
  }
  const spaces = process.getBuiltinModule('node:v8').getHeapSpaceStatistics()
  const young = spaces.find(one => one.space_name === 'new_space')
  console.log(Math.round((young.space_used_size + young.space_available_size) / 2 ** 20))
})()`

test('after an idle collection, the young generations of all threads return to their limit', () => {
  const source = new URL('./young-generation.ts', import.meta.url)
  const program = `
    import { Worker } from 'node:worker_threads'
    import { limitYoungGeneration, sizeYoungGenerationOfWorkers } from '${source}'
    sizeYoungGenerationOfWorkers()
    limitYoungGeneration()
    await ${allocation}
    await ${allocation}
    new Worker(${JSON.stringify(allocation)}, { eval: true, resourceLimits: { maxYoungGenerationSizeMb: 24 } })`
  const printed = execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '--eval', program])
  const [, mainMib, workerMib] = `${printed}`.split('\n').map(Number)
  assert.ok(mainMib! >= 6 && mainMib! <= 12, `${mainMib} MiB`)
  assert.equal(workerMib, 8)
})
