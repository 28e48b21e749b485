import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

test('the young generation that a busy start has grown returns to its limit', () => {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8'
    import { limitHeapGrowth } from '${new URL('./heap-growth.ts', import.meta.url)}'
    const printSemiSpaceMib = () => {
      const young = getHeapSpaceStatistics().find(one => one.space_name === 'new_space')
      console.log(Math.round((young.space_used_size + young.space_available_size) / 2 ** 20))
    }
    const kept = []
    for (let i = 0; i < 2e6; i++) kept[i % 3e5] = { list: [i] }
    printSemiSpaceMib()
    limitHeapGrowth()
    printSemiSpaceMib()`
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program])
  const [startMib, laterMib] = `${printed}`.split('\n').map(Number)
  assert.ok(startMib! > 12, `the start has only ${startMib} MiB`)
  assert.ok(laterMib! <= 12, `${laterMib} MiB`)
})
