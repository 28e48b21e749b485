import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

test('an idle thread frees the buffers that it has dropped', () => {
  const program = `
    import { eventually } from '${new URL('../../base/io/eventually.ts', import.meta.url)}'
    import { collectWhenIdle } from '${new URL('./idle-collection.ts', import.meta.url)}'
    const mib = () => process.memoryUsage().arrayBuffers / 2 ** 20
    collectWhenIdle(0, 50)
    const buffers = Array.from({ length: 4 }, () => new Uint8Array(25 * 2 ** 20))
    gc()
    buffers.length = 0
    console.log(mib() >= 100)
    await eventually('the buffers are freed', () => mib() < 25)`
  const words = ['--expose-gc', '--no-memory-reducer', '--input-type=module', '--eval', program]
  assert.equal(execFileSync(process.execPath, words, { encoding: 'utf8' }), 'true\n')
})
