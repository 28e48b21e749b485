import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { SiteFunctions } from '../dependencies.ts'
import type { RequestContext } from '../request-context.ts'
import { chunksOf, noBody } from '../semantics/body.ts'
import { heldBytesMax } from './held-body.ts'
import type { Origin, OriginAnswer, OriginFailure, OriginRequest } from './origin-messages.ts'
import { answerAsHome, runAtHome } from './placement.ts'
import { readEdgeRequest } from './shield-field.ts'

const call = { label: 'shop', root: 'one', route: '{}', address: '192.0.2.1', country: 'ID' }
const large = 'a'.repeat(3 * heldBytesMax)

function requestOf(method: string, body?: string): OriginRequest {
  const { signal } = new AbortController()
  const fields = [['Content-Length', `${body?.length ?? 0}`] as const]
  const content = body === undefined ? undefined : chunksOf(utf8(body))
  return { method, path: '/', fields, body: content, upgrade: undefined, client: '192.0.2.9', signal }
}

const answerOf = (status: number, fields: OriginAnswer['fields']): OriginAnswer => ({
  status,
  fields,
  body: noBody,
  trailers: () => [],
  ended: Promise.resolve(),
})

/** A home edge that serves `site`, and whose functions do what `run` does. */
function homeWith(site: object, run: SiteFunctions['request'], isFromEdge = true): Origin {
  const step = answerAsHome({ find: () => ({}), request: run } as unknown as SiteFunctions)
  return {
    name: 'home',
    async request(sent) {
      const request = {
        ...sent,
        signal: sent.signal,
        target: sent.path,
        version: '1.1',
        ...(isFromEdge && { fromEdge: readEdgeRequest(sent.fields) }),
      }
      const context = { request, site, authority: { host: 'shop.example' } } as unknown as RequestContext
      const { status, fields } = await step(context, () => ({ status: 404, fields: [] }) as never)
      return answerOf(status, fields)
    },
  }
}

const failing = (failure: OriginFailure['failure']): Origin => ({
  name: 'home',
  request: async () => ({ failure, what: 'it failed' }),
})
const throwing = (code: 'function/unavailable' | 'function/failed') => () =>
  Promise.reject(new Fault(code, 'on purpose'))
const never = () => assert.fail('the function must not run')

const declining: Record<string, Origin> = {
  'is down': failing('down'),
  'has another version': homeWith({ root: 'two' }, never),
  'takes the live version for a preview': homeWith({ root: 'one', isPreview: true }, never),
  'runs no functions': homeWith({ root: 'one' }, throwing('function/unavailable')),
  'gets the request from a visitor': homeWith({ root: 'one' }, never, false),
}
for (const [what, home] of Object.entries(declining))
  test(`a POST is handed back whole if the home edge ${what}`, async () => {
    const outcome = await runAtHome(home, call, requestOf('POST', large))
    assert.ok('unsent' in outcome && (await text(outcome.unsent!)) === large)
  })

test('only a repeatable request is handed back after the connection has broken', async () => {
  assert.deepEqual(await runAtHome(failing('broken'), call, requestOf('GET')), { unsent: undefined })
  for (const body of [undefined, 'a'])
    await assert.rejects(runAtHome(failing('broken'), call, requestOf('POST', body)), error =>
      isFault(error, 'function/limited'),
    )
})

test('a function that fails at the home edge does not run again', async () => {
  const home = homeWith({ root: 'one' }, throwing('function/failed'))
  const outcome = await runAtHome(home, call, requestOf('POST', 'a'))
  assert.equal('status' in outcome && outcome.status, 500)
})
