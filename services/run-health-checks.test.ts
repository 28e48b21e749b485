import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createChecks } from './run-health-checks.ts'

const testInstance = (given: { id: string; hosts?: string[]; port?: number; check?: string }) => {
  return { hosts: ['192.0.2.1'], port: 80, check: 'tcp', ...given }
}

test('reports a service after two failures, repeats that, and reports its return', async () => {
  const state = { now: 0, isUp: true, isThere: true }
  const reports: string[] = []
  const probed: string[] = []
  const services = [
    testInstance({ id: 'a1', hosts: ['10.0.0.1', '192.0.2.1'], check: 'http:/' }),
    testInstance({ id: 'b2', hosts: ['10.0.0.2'] }),
    testInstance({ id: 'c3', check: 'none' }),
  ]
  const checks = createChecks({
    observed: () => (state.isThere ? services : []),
    permits: address => !address.startsWith('10.'),
    async probe({ host, check }) {
      probed.push(`${host} ${check}`)
      return state.isUp
    },
    onReport: failing => void reports.push([...failing].join()),
    now: () => state.now,
  })
  const rounds = async (count: number): Promise<string[]> => {
    for (let i = 0; i < count; i++) {
      checks.round()
      await new Promise(setImmediate)
    }
    return reports.splice(0)
  }
  assert.deepEqual(await rounds(2), [])
  assert.deepEqual(new Set(probed), new Set(['192.0.2.1 http:/']), 'only where this edge may connect')
  state.isUp = false
  assert.deepEqual(await rounds(1), [])
  assert.deepEqual(await rounds(3), ['a1'])
  state.now = 10_000
  assert.deepEqual(await rounds(2), ['a1'], 'for edges that missed it')
  state.isUp = true
  assert.deepEqual(await rounds(3), [''])
  state.isUp = false
  assert.deepEqual(await rounds(2), ['a1'])
  state.isThere = false
  assert.deepEqual(await rounds(1), [''], 'the service was removed')
})

test('with more services than checks at a time, all of them have a turn', async () => {
  const services = Array.from({ length: 700 }, (_, port) => testInstance({ id: `${port}`, port }))
  const probed = new Set<number>()
  const checks = createChecks({
    observed: () => services,
    permits: () => true,
    probe: async ({ port }) => probed.add(port).size > 0,
    onReport: () => {},
    now: () => 0,
  })
  checks.round()
  await new Promise(setImmediate)
  checks.round()
  assert.equal(probed.size, services.length)
})
