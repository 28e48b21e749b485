import assert from 'node:assert/strict'
import { test } from 'node:test'
import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { ann, TestNetwork } from '../testing-host.ts'
import { trialRoute } from './trial-route.ts'

test('a version fails its trial while the key of its code cannot be read', async () => {
  const network = new TestNetwork()
  network.owners.set('shop', ann)
  const publishers = { caller: 'publisher', check: () => ({ grant: { name: 'shop' }, isValid: () => true }) }
  const host = Object.assign(network.start(1), { publishers })
  Object.assign(host.sites, { rootOf: () => undefined })
  const cause = 'this edge cannot read the key of the code of shop'
  const wait = () => Promise.reject(new Fault('function/limited', cause))
  const routes = trialRoute(host, {
    functions: { optionsOf: wait, find: wait, request: wait },
    databasesOf: () => assert.fail('no migration may run'),
    pipeline: () => undefined,
    rereadSecrets: async () => {},
  })
  const params = { root: 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354' }
  const answer = await callRoute(routes, publisherApi.tryVersion, { params })
  assert.deepEqual(answer, { tried: { status: 503, cause } })
})
