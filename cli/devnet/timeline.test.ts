import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Visit } from '../../dashboard/server/devnet-api.ts'
import type { EdgeView } from './observe.ts'
import { reactionMsMax, Timeline } from './timeline.ts'

const addressOf = (number: number): string => `127.0.1.${number}`
const third = { number: 3, address: addressOf(3) }

/** The view of an edge with an opinion of edge 3. Its DNS answer has edge 3 only if `names` is set. */
function view(
  number: number,
  standing: string,
  { serves = standing === 'alive', names = false } = {},
): EdgeView {
  const healthy = [addressOf(1), addressOf(2)]
  const status = {
    peer: '',
    members: [{ host: third.address, standing, rttMs: { predicted: null, measured: null } }],
    chain: { height: 0, healthy: true },
    grid: { path: '' },
    serving: serves ? [...healthy, third.address] : healthy,
  }
  return {
    number,
    address: addressOf(number),
    holdsSite: false,
    status,
    named: names ? [third.address] : healthy,
  }
}

const silent = (number: number): EdgeView => {
  return { number, address: addressOf(number), holdsSite: false, status: undefined, named: undefined }
}

function open(running = [1, 2]) {
  const lines: string[] = []
  const timeline = new Timeline('welcome.inxt', ({ afterMs, text }) =>
    lines.push(afterMs === undefined ? text : `+${afterMs} ${text}`),
  )
  /** Returns the events since the last call. */
  const see = (at: number, views: EdgeView[], outcome: Partial<Visit> = {}): string[] => {
    const visit = { named: [], skipped: 0, edge: 1, problem: '', tookMs: 1, ...outcome }
    timeline.observed({ startedAt: at - 10, at, views, visit }, edge => running.includes(edge))
    return lines.splice(0)
  }
  timeline.exited(third, 'SIGKILL', 1000)
  assert.deepEqual(lines.splice(0), ['edge 3 (127.0.1.3) exited (SIGKILL)'])
  return { timeline, see }
}

test('reports each step of a failover once, with its time, and only when every edge agrees', () => {
  const { timeline, see } = open()
  assert.deepEqual(
    see(1005, [view(1, 'alive'), view(2, 'alive'), view(3, 'alive')]),
    [],
    'from before the exit',
  )
  assert.deepEqual(
    see(1100, [view(1, 'alive'), view(2, 'alive'), silent(3)], { skipped: 1 }),
    [],
    'answers rotate',
  )
  assert.deepEqual(see(1500, [view(1, 'suspect'), view(2, 'alive'), silent(3)]), [
    '+500 gossip suspects edge 3',
  ])
  assert.deepEqual(see(1600, [view(1, 'dead'), silent(2), silent(3)]), [], 'a slow edge has not agreed')
  assert.deepEqual(see(1700, [view(1, 'dead'), view(2, 'suspect', { names: true }), silent(3)]), [])
  assert.deepEqual(see(1800, [view(1, 'dead'), view(2, 'suspect'), silent(3)]), [
    '+800 DNS no longer returns edge 3',
  ])
  assert.deepEqual(see(3000, [view(1, 'dead'), view(2, 'dead'), silent(3)]), [
    '+2000 gossip declares edge 3 dead',
    '+2000 welcome.inxt stayed up: 6 of 6 visits worked, 1 after a retry',
  ])
  assert.equal(timeline.isWaiting, false)
})

test('does not say that the site stayed up if a visit failed', () => {
  const { see } = open()
  const failure = { edge: undefined, problem: 'edge 1 sends status 502' }
  assert.deepEqual(see(1100, [view(1, 'alive'), view(2, 'alive'), silent(3)], failure), [
    'welcome.inxt is down: edge 1 sends status 502',
  ])
  const lines = see(2000, [view(1, 'dead'), view(2, 'dead'), silent(3)])
  assert.equal(lines[0], 'welcome.inxt is up again')
  assert.equal(lines.at(-1), '+1000 welcome.inxt was interrupted: 1 of 2 visits worked')
})

test('claims nothing about gossip and DNS when no edge is left', () => {
  const { timeline, see } = open([])
  assert.deepEqual(
    see(1100, [1, 2, 3].map(silent), { edge: undefined, problem: 'no edge answers DNS queries' }),
    ['welcome.inxt is down: no edge answers DNS queries'],
  )
  assert.equal(timeline.isWaiting, false)
})

test('stops waiting for an edge that was started by hand', () => {
  const { timeline, see } = open()
  assert.deepEqual(
    see(
      1100,
      [1, 2, 3].map(number => view(number, 'alive')),
    ),
    [],
  )
  assert.equal(timeline.isWaiting, false)
})

test('an edge is back when the others list it and a real answer names it', () => {
  const { timeline, see } = open()
  timeline.starting(third, 2000)
  timeline.ready(third, 77, 3000)
  const own = view(3, 'alive', { names: true })
  assert.deepEqual(see(3100, [view(1, 'alive'), view(2, 'alive', { serves: false }), own]), [
    'edge 3 (127.0.1.3) is starting',
    '+1000 edge 3 runs as process 77',
    '+1100 gossip sees edge 3 alive',
  ])
  assert.deepEqual(
    see(
      3200,
      [1, 2, 3].map(number => view(number, 'alive')),
    ),
    [],
  )
  assert.deepEqual(see(3300, [view(1, 'alive'), view(2, 'alive'), own]), ['+1300 DNS returns edge 3 again'])
  assert.equal(timeline.isWaiting, false)
})

test('says what has not happened in time', () => {
  const { timeline, see } = open()
  const lines = see(1000 + reactionMsMax, [view(1, 'dead'), view(2, 'alive'), silent(3)])
  assert.deepEqual(lines.slice(1, 3), [
    `+${reactionMsMax} not all edges have declared edge 3 dead`,
    `+${reactionMsMax} DNS may still name edge 3`,
  ])
  assert.equal(timeline.isWaiting, false)
})
