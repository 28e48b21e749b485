import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Fault } from '../../../base/fault.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import type { EdgeProcesses } from '../edge-processes.ts'
import type { EdgeView } from '../observe.ts'
import { Experiments } from './experiments.ts'
import type { Experiment, Trial } from './trial.ts'

/** A devnet in which every experiment needs three edges, and logs its phases. */
function open(count: number, { stopped = [0], begin = async (_: Trial): Promise<unknown> => 0 } = {}) {
  const edges = Array.from({ length: count }, (_, i) => ({ number: i + 1, address: `127.0.1.${i + 1}` }))
  const serving = edges.filter(({ number }) => !stopped.includes(number)).map(({ address }) => address)
  const views = edges.map((edge): EdgeView => {
    const status = { peer: '', members: [], chain: { height: 0, healthy: true }, grid: { path: '' }, serving }
    return {
      ...edge,
      holdsSite: true,
      named: [],
      status: serving.includes(edge.address) ? status : undefined,
    }
  })
  const log: string[] = []
  const experiment: Experiment = {
    edgesMin: () => 3,
    needs: 'it needs three',
    async begin(trial) {
      log.push(`begin ${trial.name}`)
      await begin(trial)
    },
    undo: async ({ name }) => void log.push(`undo ${name}`),
  }
  const processes: Pick<EdgeProcesses, 'stateOf' | 'send'> = {
    stateOf: number => (stopped.includes(number) ? 'stopped' : 'running'),
    send: number => void log.push(`repair edge ${number}`),
  }
  const experiments = new Experiments(
    { coordinates: experiment, reputation: experiment, holder: experiment, names: experiment },
    {
      network: { edges } as unknown as Network,
      processes: processes as EdgeProcesses,
      nextViews: async () => views,
    },
    ({ text }) => log.push(text),
  )
  return { experiments, views, log }
}

test('says why too few edges are an obstacle', () => {
  for (const [{ experiments, views }, obstacle] of [
    [open(2), 'it needs three, so start the devnet with `--edges 3` or more'],
    [open(3, { stopped: [1] }), 'it needs three, so 3 edges must be in DNS, not 2: start edge 1'],
  ] as const) {
    assert.equal(experiments.describe('names', views).obstacle, obstacle)
    assert.throws(() => experiments.begin('names', undefined, views), { message: obstacle })
  }
})

test('an obstacle names the experiment to undo, and then says to wait', () => {
  const { experiments, views } = open(3)
  experiments.begin('reputation', 3, views)
  const serving = views.slice(0, 2).map(({ address }) => address)
  const later = views.map(view => ({ ...view, status: { ...view.status!, serving } }))
  assert.match(experiments.describe('names', later).obstacle, /not 2: undo the experiment on edge 3$/)
  experiments.undo('reputation')
  assert.match(experiments.describe('names', later).obstacle, /not 2: wait for edge 3/)
})

test('reports a cause before its effect, even if the effect is observed first', async () => {
  let looks = 0
  const { experiments, views, log } = open(3, {
    begin: trial =>
      Promise.all([
        trial.expect('no cause', () => ++looks > 3 && 'cause'),
        trial.expect('no effect', () => 'effect'),
      ]),
  })
  experiments.begin('names', 3, views)
  await nextTurn()
  assert.deepEqual(log, ['begin edge 3', 'cause', 'effect'])
})

test('ignores repeated actions, and gives each experiment an edge of its own', async () => {
  const { experiments, views, log } = open(3)
  for (const edge of [undefined, undefined, 3]) experiments.begin('names', edge, views)
  assert.throws(() => experiments.begin('names', 1, views), /undo the experiment on edge 3 first/)
  for (const edge of [3, 4, Number.NaN])
    assert.throws(() => experiments.begin('holder', edge, views), /only on these edges: 2, 1/)
  experiments.undo('names')
  experiments.undo('names')
  experiments.undo('holder')
  await nextTurn()
  assert.deepEqual(log, ['begin edge 3', 'repair edge 3', 'undo edge 3'])
  assert.deepEqual([experiments.isWaiting, experiments.describe('names', views).outcome], [false, 'shown'])
})

test('ends when the edge exits, and when the devnet stops', async () => {
  const { experiments, views, log } = open(3, { begin: ({ signal }) => once(signal, 'abort') })
  experiments.begin('names', 1, views)
  experiments.begin('holder', 2, views)
  log.length = 0
  experiments.exited(3)
  experiments.exited(1)
  assert.deepEqual(log.splice(0), ['the experiment on edge 1 has ended with its process'])
  assert.equal(experiments.describe('names', views).edge, undefined)
  await experiments[Symbol.asyncDispose]()
  assert.deepEqual([log, experiments.isWaiting], [['repair edge 2'], false])
})

test('reports the fault of a publication, and can still be undone', async () => {
  const begin = () => Promise.reject(new Fault('net/unreachable', 'no edge answers'))
  const { experiments, views, log } = open(3, { begin })
  experiments.begin('names', 1, views)
  await nextTurn()
  assert.match(log.at(-1)!, /no edge answers/)
  const { edge, outcome } = experiments.describe('names', views)
  assert.deepEqual([edge, outcome], [1, 'missed'])
})

test('a trial looks again if one observation hides the edges that serve', async () => {
  let serving: number[] = []
  const { experiments, views } = open(3, {
    async begin(trial) {
      const slow = views.map(view => ({ ...view, status: undefined }))
      const observations = [slow, views]
      trial.devnet.nextViews = async () => observations.shift()!
      serving = (await trial.serving(edges => edges.length > 0)).map(({ number }) => number)
    },
  })
  experiments.begin('names', 1, views)
  await nextTurn()
  assert.deepEqual(serving, [2, 3])
})
