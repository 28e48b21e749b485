import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

test('a thread of a program with the lowest priority does not ask for a higher one', () => {
  const script = `
    import { getPriority } from 'node:os'
    import { lowerThreadPriority } from '${new URL('./thread-priority.ts', import.meta.url)}'
    lowerThreadPriority(5)
    process.stdout.write(String(getPriority()))`
  const words = ['-n', '39', process.execPath, '--input-type=module', '--eval', script]
  assert.equal(execFileSync('nice', words, { encoding: 'utf8' }), '19')
})
