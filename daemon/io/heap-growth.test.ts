import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

/** Allocates objects that survive a while, in one turn of the event loop. */
const allocation = `{
  const kept = []
  for (let i = 0; i < 3e6; i++) kept[i % 3e5] = { list: [i] }
}`
const semiSpaceMib = `(() => {
  const spaces = process.getBuiltinModule('node:v8').getHeapSpaceStatistics()
  const young = spaces.find(one => one.space_name === 'new_space')
  return Math.round((young.space_used_size + young.space_available_size) / 2 ** 20)
})()`
const printSemiSpaceMib = `console.log(${semiSpaceMib})`

function sizesPrintedBy(...steps: string[]): number[] {
  const imports = `import { Worker } from 'node:worker_threads'
    import { delay } from '${new URL('../../base/io/clock.ts', import.meta.url)}'
    import { limitHeapGrowth, prepareHeap } from '${new URL('./heap-growth.ts', import.meta.url)}'`
  const program = [imports, 'prepareHeap()', ...steps].join('\n')
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program])
  return `${printed}`.trim().split('\n').map(Number)
}

test('the young generation that a busy start has grown shrinks, and a burst of work does not grow it again', () => {
  const [startMib, laterMib] = sizesPrintedBy(
    allocation,
    printSemiSpaceMib,
    'limitHeapGrowth()',
    allocation,
    printSemiSpaceMib,
  )
  assert.ok(startMib! > 12, `the start has only ${startMib} MiB`)
  assert.ok(laterMib! <= 8, `${laterMib} MiB`)
})

test('the young generation has 8 MiB under a lasting load, and is given back afterwards', () => {
  const untilChanged = (busyMs: number, pauseMs: number) =>
    `for (let turn = 0, before = ${semiSpaceMib}; turn < 1000 && ${semiSpaceMib} === before; turn++) {
      for (const end = performance.now() + ${busyMs}; performance.now() < end; );
      await delay(${pauseMs})
    }
    ${printSemiSpaceMib}`
  const [load, rest] = [untilChanged(20, 0), untilChanged(0, 100)]
  assert.deepEqual(
    sizesPrintedBy('limitHeapGrowth(10)', load, allocation, printSemiSpaceMib, rest, load),
    [8, 8, 1, 8],
  )
})

test('a worker that starts later has a young generation of its full size', () => {
  const options = '{ eval: true, resourceLimits: { maxYoungGenerationSizeMb: 24 } }'
  const worker = `new Worker(${JSON.stringify(allocation + printSemiSpaceMib)}, ${options})`
  assert.deepEqual(sizesPrintedBy('limitHeapGrowth()', worker), [8])
})
