import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stalledMs } from './edges.ts'
import type { EdgeView } from './observe.ts'
import { awaitMembership, type MembershipWait } from './wait-ready.ts'

const members = [1, 2, 3].map(number => {
  return { number, address: `127.0.1.${number}`, folder: '', configFile: '', logFile: `edge-${number}.log` }
})

function status(serving: number[], alive = serving): EdgeView['status'] {
  return {
    serving: serving.map(number => `127.0.1.${number}`),
    members: alive.map(number => ({
      host: `127.0.1.${number}`,
      standing: 'alive',
      rttMs: { predicted: null, measured: null },
    })),
    peer: '',
    chain: { height: 0, healthy: true },
    grid: { path: '' },
  }
}

/** Each round takes just under the time allowed without progress. The last round repeats. */
function waitThrough(rounds: EdgeView['status'][][], more: Partial<MembershipWait> = {}): Promise<void> {
  let round = 0
  return awaitMembership({
    members,
    statuses: async () => rounds[Math.min(round, rounds.length - 1)]!,
    hasExited: () => false,
    signal: new AbortController().signal,
    time: { now: () => round * (stalledMs - 1), pause: async () => void round++ },
    ...more,
  })
}

const all = status([1, 2, 3])

test('does not wait for DNS to name an edge that the others exclude', async () => {
  const honest = status([1, 2], [1, 2, 3])!
  await assert.doesNotReject(waitThrough([[honest, honest, { ...honest, isExcluded: true }]]))
})

test('waits as long as edges make progress, even if they never all agree at once', async () => {
  await assert.doesNotReject(
    waitThrough([
      [undefined, undefined, undefined],
      [status([1]), undefined, undefined],
      [status([1]), status([2]), status([3])],
      [all, status([1, 2]), undefined],
      [status([1]), all, status([1, 3])],
      [undefined, status([2]), all],
    ]),
  )
})

test('names the cause and the log when it gives up', async () => {
  const cases = [
    [[status([1, 3]), undefined, all], /120 s: edge 2 runs, but does not report its status$/, /edge-2\.log/],
    [[status([1, 2]), all, all], /120 s: edge 1 gets no gossip from edge 3$/, /edge-3\.log/],
    [
      [all, status([2, 3], [1, 2, 3]), all],
      /edge 2 sees edge 1 alive, but keeps it out of DNS$/,
      /edge-1\.log/,
    ],
  ] as const
  for (const [statuses, message, hint] of cases)
    await assert.rejects(waitThrough([[...statuses]]), { message, hint })
  await assert.rejects(waitThrough([[all, all, all]], { hasExited: edge => edge === 2 }), {
    message: 'edge 2 has exited',
  })
})

test('Ctrl-C ends the wait', async () => {
  await assert.rejects(waitThrough([[all, undefined, all]], { signal: AbortSignal.abort() }), {
    name: 'AbortError',
  })
})
