// Decides whether an edge is as healthy as before its upgrade. Earlier problems do not count: the upgrade may be meant
// to repair them.

import { type EdgeStatus, isFailing } from '../../../base/api/edge.ts'
import { type PollRules, poll } from '../../../base/io/poll.ts'

export type Health = Pick<EdgeStatus, 'address' | 'serving' | 'startedAt' | 'problems' | 'sandbox'>

const waiting: PollRules = { withinMs: 300_000, pauseMs: 1000 }
/** Good answers in a row from one process, a second apart. */
const steadyCount = 15

/** Returns what has stopped working and how to repair it, or undefined. */
export function sandboxRegression(
  before: Pick<Health, 'sandbox'> | undefined,
  now: Health | undefined,
): string | undefined {
  if (now === undefined) return 'the edge does not answer'
  for (const name of ['functions', 'stores'] as const) {
    const { works = false, what = 'have not been tested', hint } = now.sandbox?.[name] ?? {}
    if (before?.sandbox?.[name].works && !works) return hint ? `${name} ${what}. ${hint}` : `${name} ${what}`
  }
  return undefined
}

function regression(before: Health | undefined, now: Health | undefined): string | undefined {
  const isNamed = (health?: Health) => health?.serving.includes(health.address)
  const known = before?.problems.filter(isFailing).map(({ kind }) => kind)
  return (
    sandboxRegression(before, now) ??
    now?.problems.find(one => before && isFailing(one) && !known?.includes(one.kind))?.what ??
    (isNamed(before) && !isNamed(now) ? 'DNS does not list this edge' : undefined)
  )
}

/** Resolves to the reason why the edge has not become healthy, or to undefined. */
export async function awaitHealth(
  before: Health | undefined,
  read: () => Promise<Health | undefined>,
  time?: PollRules['time'],
): Promise<string | undefined> {
  let count = 0
  let reason = 'the edge answers too slowly'
  let startedAt: number | undefined
  const outcome = await poll({ ...waiting, ...(time && { time }) }, async () => {
    const now = await read()
    startedAt ??= now?.startedAt
    if (now !== undefined && now.startedAt !== startedAt) return { failure: 'the edge has crashed' }
    const found = regression(before, now)
    count = found === undefined ? count + 1 : 0
    reason = found ?? reason
    return count === steadyCount && { failure: undefined }
  })
  return outcome === undefined ? reason : outcome.failure
}
