import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import type { Application } from './application.ts'
import { areVolumesApart, EngineChoice, engineProblem } from './engine-choice.ts'
import type { Machine } from './placement.ts'

/** Clusters have capital letters. The first machine is the nearest. */
function machinesOf(letters: string): Machine[] {
  return [...letters].map(peer => ({
    peer,
    edge: peer,
    cpu: 1,
    memoryBytes: 1,
    cpuHourInxt: 0,
    gbMonthInxt: 0,
    country: null,
    rttMs: 1,
    ...(/[A-Z]/.test(peer) && { engine: 'kubernetes' }),
  }))
}

const withVolume = { machines: ['a'], services: [{ volumes: [{ name: 'data' }] }] } as unknown as Application
const inCluster: Application = { ...withVolume, machines: ['K'], volumeEngine: 'kubernetes' }

interface Row {
  readonly offered: string
  readonly before?: Application
  readonly engine?: 'podman' | 'kubernetes'
  readonly dropVolumes?: boolean
  readonly hasVolumes?: boolean
  readonly refusal?: Fault
}

const refusal = new Fault('config/invalid', 'a named user')
const rows: [string, Row, RegExp][] = [
  ['without volumes, engines are mixed', { offered: 'aKb', hasVolumes: false }, /^aKb$/],
  ['a cluster is the only machine of volumes', { offered: 'KaL' }, /^K$/],
  ['a cluster is no standby machine for volumes', { offered: 'aKb' }, /^ab$/],
  ['the owner chooses the engine', { offered: 'aKL', engine: 'kubernetes' }, /^K$/],
  ['data stays with Podman', { offered: 'Kab', before: withVolume }, /^ab$/],
  ['data stays in its cluster', { offered: 'LaK', before: inCluster }, /^K$/],
  ['a silent cluster is not replaced', { offered: 'La', before: inCluster }, /K has the volumes data/],
  ['no move in', { offered: 'K', before: withVolume, engine: 'kubernetes' }, /data cannot move from podman/],
  ['no move out', { offered: 'a', before: inCluster, engine: 'podman' }, /data cannot move from kubernetes/],
  [
    'a move that the owner confirms',
    { offered: 'Ka', before: inCluster, engine: 'podman', dropVolumes: true },
    /^a$/,
  ],
  ['dropping one volume moves no other', { offered: 'LaK', before: inCluster, dropVolumes: true }, /^K$/],
  [
    'dropping one keeps the cluster',
    { offered: 'LK', before: inCluster, engine: 'kubernetes', dropVolumes: true },
    /^K$/,
  ],
  [
    'a cluster that is gone is given up',
    { offered: 'L', before: inCluster, engine: 'kubernetes', dropVolumes: true },
    /^L$/,
  ],
  ['what a cluster cannot run goes elsewhere', { offered: 'Ka', refusal }, /^a$/],
  ['or is refused', { offered: 'Ka', before: inCluster, refusal }, /a named user/],
]
for (const [
  name,
  { offered, before, hasVolumes = true, refusal, dropVolumes = false, ...options },
  expected,
] of rows)
  test(`engines: ${name}`, () => {
    const choose = (): string => {
      try {
        const choice = new EngineChoice(before, { ...options, dropVolumes })
        const needs = { processors: 1, memoryBytes: 1 }
        return choice
          .narrow(choice.allowed(machinesOf(offered)), needs, hasVolumes, refusal)
          .map(({ peer }) => peer)
          .join('')
      } catch (error) {
        return (error as Fault).message
      }
    }
    assert.match(choose(), expected)
  })

test('a machine whose engine has changed does not start with empty volumes', () => {
  assert.match(engineProblem(withVolume, 'kubernetes')!, /volumes data are for machines with Podman/)
  assert.match(engineProblem(inCluster, 'podman')!, /volumes data are in a cluster/)
  assert.deepEqual(
    [engineProblem(withVolume, 'podman'), engineProblem(inCluster, 'kubernetes')],
    [undefined, undefined],
  )
})

test('a rollback across engines or clusters would leave the data behind', () => {
  const versions = [withVolume, inCluster, { ...inCluster, machines: ['L'] }, { ...withVolume, services: [] }]
  assert.deepEqual(
    versions.map(version => areVolumesApart(inCluster, version)),
    [true, false, true, false],
  )
  assert.equal(areVolumesApart(withVolume, { ...withVolume, machines: ['b', 'a'] }), false)
})
