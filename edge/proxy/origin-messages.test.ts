import assert from 'node:assert/strict'
import { test } from 'node:test'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { requestHead } from '../http1/request-head.ts'
import { parseAuthority } from '../semantics/host-and-port.ts'
import type { IngressRequest } from '../semantics/message.ts'
import { requestFields } from './origin-messages.ts'

test('a request never gets the fields of the one before it', () => {
  const random = seededRandom(1)
  const either = <Value>(...two: Value[]): Value => two[integerBelow(random, 2)]!
  for (let i = 0; i < 500; i++) {
    const [client, host] = [either('192.0.2.1', '192.0.2.2'), either('a.example', 'b.example:81')]
    const [scheme, version, name] = [either('http', 'https'), either('1.1', '2'), either('inxt', 'other')]
    const request = { fields: [['Cookie', `n=${i}`]], client, secure: scheme === 'https', version }
    const fields = requestFields(request as unknown as IngressRequest, parseAuthority(host), { name })
    const head = requestHead(
      { method: 'GET', path: '/', fields, body: undefined, upgrade: undefined },
      'origin',
    )
    assert.deepEqual(head?.text.split('\r\n').slice(3, -2), [
      `Cookie: n=${i}`,
      `Forwarded: for=${client};host="${host}";proto=${scheme}`,
      `X-Forwarded-For: ${client}`,
      `X-Forwarded-Host: ${host}`,
      `X-Forwarded-Proto: ${scheme}`,
      `CDN-Loop: ${name}`,
    ])
  }
})
