import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { withoutNameCalls } from './function-names.ts'

describe('names of functions in the built program', () => {
  it('removes the calls that change little, and keeps every position', () => {
    const program = [
      'const respond = /* @__PURE__ */ __name((query) => __name(() => query, "later"), "respond");',
      'const object = { find: __name(function() {}, "find"), other: __name(() => 1, "found") };',
      'const answer2 = __name(() => 1, "answer"), ipv4 = __name(() => 1, "ipv4");',
      'function open() {}',
      '__name(open, "open");',
      'function open2() {}',
      '__name(open2, "open");',
      'class AbortError2 extends Error { static { __name(this, "AbortError"); } }',
    ].join('\n')
    const result = withoutNameCalls(program)
    assert.deepEqual(
      result.split('\n').map(line => line.replace(/ +/g, ' ')),
      [
        'const respond = /* @__PURE__ */ (query) => __name(() => query, "later") ;',
        'const object = { find: function() {} , other: __name(() => 1, "found") };',
        'const answer2 = () => 1 , ipv4 = () => 1 ;',
        'function open() {}',
        ' open ;',
        'function open2() {}',
        '__name(open2, "open");',
        'class AbortError2 extends Error { static { __name(this, "AbortError"); } }',
      ],
    )
    assert.equal(result.indexOf('(query)'), program.indexOf('(query)'))
    assert.equal(result.length, program.length)
  })
})
