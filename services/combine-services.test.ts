import assert from 'node:assert/strict'
import { test } from 'node:test'
import { combineServices } from './combine-services.ts'
import type { Service } from './host.ts'

const dns = {} as NonNullable<Service['dns']>
const routesOf = (key: string) => ({ [key]: {} }) as NonNullable<Service['routes']>

test('the edge gets the parts and routes of all services', () => {
  const all = combineServices({
    one: { dns, routes: routesOf('GET /a') },
    two: { routes: routesOf('GET /b') },
  })
  assert.equal(all.dns, dns)
  assert.deepEqual(Object.keys(all.routes!), ['GET /a', 'GET /b'])
})

test('a service cannot replace a part or a route of another one', () => {
  assert.throws(() => combineServices({ one: { dns }, two: { dns } }), /one and two both add dns/)
  const routes = routesOf('GET /a')
  assert.throws(() => combineServices({ one: { routes }, two: { routes } }), /one and two both add GET \/a/)
})
