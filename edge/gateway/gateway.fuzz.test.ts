import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { createMeter } from '../../base/meter.ts'
import { createIngress } from '../ingress.ts'
import { fieldLines } from '../semantics/message.ts'
import { content, request, routes, sites } from '../transcripts/testing-sites.ts'
import { requestedFormat } from './response-format.ts'

const words = [
  'application/vnd.ipld.car',
  'application/vnd.ipld.raw',
  'text/html',
  '*/*',
  ';',
  ',',
  '=',
  '"',
  ' ',
  'q',
  '0.5',
  'version',
  'order',
  'dups',
  'dfs',
  'y',
  '1',
  'format',
  'car',
  'raw',
  'dag-scope',
  'entity-bytes',
  ':',
  '-9',
  '&',
  '%00',
  '%ff',
  'ü',
  '\u2028',
  'uri=',
  'ipfs://',
  'bafkqaaa',
  '\\',
  '..',
  '/',
]
const text = fc.array(fc.oneof(fc.constantFrom(...words), fc.string({ maxLength: 3 })), { maxLength: 20 })
const joined = text.map(parts => parts.join(''))

test('no query or Accept field throws, and every selected format is complete', async () => {
  const property = fc.property(joined, joined, (query, accept) => {
    const wanted = requestedFormat([['Accept', accept]], `?${query}`)
    if (wanted.form !== 'car') return
    const { scope, bytes } = wanted.shape
    assert.ok(['block', 'entity', 'all'].includes(scope))
    if (bytes !== undefined)
      assert.ok(scope === 'entity' && Number.isSafeInteger(bytes.first + (bytes.last ?? 0)))
  })
  await fc.assert(property, { numRuns: 1000, seed: 1 })
})

test('no URL redirects to another host, and no response is an internal error', async () => {
  const gateway = { isServed: () => true }
  const ingress = createIngress({
    suffixes: ['inxt'],
    ownHosts: ['127.0.0.1'],
    sites,
    content,
    routes,
    gateway,
    meter: createMeter(),
  })
  const property = fc.property(
    joined,
    fc.constantFrom('/ipfs/', '/ipfs/bafkqaaa/', '/ipfs/?uri='),
    async (rest, start) => {
      const { status, fields } = await ingress(
        request({ target: start + rest, fields: [['Host', '127.0.0.1']] }),
      )
      assert.ok(status < 500, `${status}`)
      const [location] = fieldLines(fields, 'location')
      if (location === undefined) return
      const { hostname, protocol } = new URL(location, 'http://127.0.0.1/')
      assert.ok(
        protocol === 'http:' && (hostname === '127.0.0.1' || hostname.endsWith('.ipfs.inxt')),
        location,
      )
    },
  )
  await fc.assert(property, { numRuns: 500, seed: 2 })
})
