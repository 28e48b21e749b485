import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { errorCodeField } from '../../base/pages/page-failure.ts'
import { faultPage } from './handle-faults.ts'

test('an error page names the code of its cause in a header', () => {
  for (const [code, status, retryAfter] of [
    ['content/missing', 502, '5'],
    ['function/unavailable', 502, undefined],
    ['net/unreachable', 504, '5'],
    ['content/denied', 451, undefined],
  ] as const) {
    const page = faultPage(new Fault(code, 'the cause'))
    const headers = Object.fromEntries(page.fields.map(([name, value]) => [name.toLowerCase(), value]))
    assert.deepEqual(
      [page.status, headers[errorCodeField], headers['retry-after']],
      [status, code, retryAfter],
    )
  }
})
