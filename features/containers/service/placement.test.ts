import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type InstanceState, isChosen, misfit, refuses } from './placement.ts'

const machines = ['a', 'b', 'c', 'd']

/** Lets every machine decide in turn until nothing changes, and returns those that run the application. */
function settle(
  count: number,
  running: Set<string>,
  unable: ReadonlyMap<string, InstanceState | undefined>,
): string {
  const stateOf = (peer: string): InstanceState | undefined =>
    unable.has(peer) ? unable.get(peer) : running.has(peer) ? 'running' : 'none'
  for (let round = 0; round < 10; round++)
    for (const self of machines) {
      if (unable.has(self)) running.delete(self)
      else if (isChosen(self, { machines, count }, stateOf, running.has(self))) running.add(self)
      else running.delete(self)
    }
  return [...running].sort().join('')
}

test('the first machines that can do so run an application, and the next ones replace them', () => {
  const running = new Set<string>()
  assert.equal(settle(2, running, new Map()), 'ab')
  assert.equal(settle(2, running, new Map([['a', undefined]])), 'bc')
  assert.equal(
    settle(
      2,
      running,
      new Map<string, InstanceState | undefined>([
        ['a', undefined],
        ['b', 'refused'],
      ]),
    ),
    'cd',
  )
  assert.equal(settle(2, running, new Map([['c', 'failing']])), 'ab')
  assert.equal(settle(4, running, new Map()), 'abcd')
  assert.equal(settle(1, running, new Map()), 'a')
})

test('a machine that runs it waits until an earlier one does', () => {
  const starting = (): InstanceState => 'starting'
  assert.equal(isChosen('b', { machines, count: 1 }, starting, true), true)
  assert.equal(isChosen('b', { machines, count: 1 }, starting, false), false)
  assert.equal(isChosen('x', { machines, count: 4 }, starting, false), false)
})

test('a machine that does not fit says why', () => {
  const machine = {
    peer: 'a',
    edge: '192.0.2.1',
    cpu: 1,
    memoryBytes: 2 ** 28,
    cpuHourInxt: 0.01,
    gbMonthInxt: 0,
    country: 'DE',
    rttMs: 3,
  }
  const needs = { processors: 0.5, memoryBytes: 2 ** 28, priceMaxInxt: 4 }
  assert.equal(misfit(machine, needs), undefined)
  assert.match(misfit(machine, { ...needs, processors: 2 })!, /1 of 2 CPUs/)
  assert.match(misfit(machine, { ...needs, memoryBytes: 2 ** 29 })!, /256 of 512 MiB/)
  assert.match(misfit(machine, { ...needs, priceMaxInxt: 3 })!, /3.65 INXT/)
  assert.equal(misfit(machine, { ...needs, countries: ['AT', 'DE'] }), undefined)
  assert.equal(misfit(machine, { ...needs, countries: ['AT'] }), 'it is in DE')
  assert.equal(
    misfit({ ...machine, country: null }, { ...needs, countries: ['AT'] }),
    'its country is unknown',
  )
  assert.equal(misfit({ ...machine, architecture: 'arm64' }, { ...needs, architecture: 'arm64' }), undefined)
  assert.match(misfit({ ...machine, architecture: 'arm64' }, { ...needs, architecture: 'amd64' })!, /arm64/)
  assert.equal(
    misfit(machine, { ...needs, architecture: 'amd64', bytesPerS: 1e6 }),
    undefined,
    'it says nothing',
  )
})

test('a machine that declares more than others measured does not fit', () => {
  const common = {
    peer: 'a',
    edge: '192.0.2.1',
    cpu: 1,
    memoryBytes: 2 ** 28,
    cpuHourInxt: 0,
    gbMonthInxt: 0,
  }
  const measured = { bytesPerS: 1_250_000, error: 0.1, uptime: 1, ageMs: 0, peers: 8 }
  const machine = { ...common, country: null, rttMs: 1, bytesPerS: 125_000_000 }
  const needs = { processors: 0.5, memoryBytes: 2 ** 28, bytesPerS: 12_500_000 }
  assert.equal(misfit(machine, needs), undefined)
  assert.equal(misfit({ ...machine, measured }, needs), 'it sends 10 of 100 Mbit/s, as others measured')
  assert.equal(misfit({ ...machine, bytesPerS: 125_000 }, needs), 'it sends 1 of 100 Mbit/s, as it says')
})

test('a machine without an engine refuses every version, and one that cannot read yet none', () => {
  const terms = { allowsUnlimited: false, memoryBytes: 1, outgoing: 'none' } as const
  const refusesWith = (root: string): boolean => refuses({ state: 'refused', root, terms }, 'new')
  assert.ok(refusesWith('new'))
  assert.ok(refuses({ state: 'refused', root: '' }, 'new'))
  assert.ok(!refusesWith('old'))
  assert.ok(!refusesWith(''))
})
