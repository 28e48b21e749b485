import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

/** Makes a gigabyte of buffers in slices, keeps every `keptEach`th megabyte for a while, and lists the collections. */
function collectionsOf(keptEach: number): { kind: number; flags: number }[] {
  const program = `
    import { setImmediate } from 'node:timers/promises'
    import { inSlice } from '${new URL('../../base/io/yield.ts', import.meta.url)}'
    import { collectYoungBuffers } from '${new URL('./young-buffers.ts', import.meta.url)}'
    collectYoungBuffers()
    const [seen, kept] = [[], []]
    new PerformanceObserver(list => seen.push(...list.getEntries())).observe({ entryTypes: ['gc'] })
    for (let i = 1; i <= 1000; i++) {
      await inSlice()
      const bytes = new Uint8Array(2 ** 20)
      if (i % ${keptEach} === 0) kept[i % 40] = bytes
      await setImmediate()
    }
    console.log(JSON.stringify(seen.map(({ detail }) => detail)))`
  const words = ['--input-type=module', '--eval', program]
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' }))
}

const [major, forced] = [4, 4]

test('short-lived buffers cause hardly any full collection', () => {
  const full = collectionsOf(Number.POSITIVE_INFINITY).filter(({ kind }) => kind === major)
  assert.ok(full.length <= 3, `${full.length} full collections`)
})

test('a full collection that has begun is not finished by force', () => {
  const full = collectionsOf(1).filter(({ kind }) => kind === major)
  assert.ok(full.length > 3, `${full.length} full collections`)
  assert.equal(full.filter(({ flags }) => flags & forced).length, 0)
})
