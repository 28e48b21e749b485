import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isOfWebServer } from './caddy-certificates.ts'

const row = (ends: string, state: string, user: number): string =>
  `   1: ${ends} ${state} 00000000:00000000 00:00000000 00000000  ${user}        0 12345 1\n`
const listener = (user: number): string => row(`${'0'.repeat(32)}:01BB ${'0'.repeat(32)}:0000`, '0A', user)
const caller = (user: number, state = '01'): string => row('0100007F:8000 0100007F:114E', state, user)

test('only the user that has port 443 gets keys', () => {
  assert.ok(isOfWebServer(listener(997) + caller(997), 0x8000, 998))
  for (const tables of [
    listener(997) + caller(1000),
    listener(998) + caller(998),
    listener(0) + caller(0, '05'),
    listener(997),
    caller(997),
    '',
  ])
    assert.equal(isOfWebServer(tables, 0x8000, 998), false, tables)
})
