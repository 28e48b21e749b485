// An edge that is cut off finds everything else failing. If edges that still heard each other missed it, then what it
// saw meanwhile is part of its own outage.
//
// Such an account has a key of its own, so that it never continues a row of the same problem from another time.

import type { PastProblem } from '../monitoring/api.ts'
import type { Sighting } from './facts.ts'

const mark = ' (seen alone)'
/** The problems that a lost network explains. */
const symptomKinds = [
  ...['edge', 'route', 'changes', 'probes', 'slow', 'ipv6', 'stale', 'delegation', 'partner', 'webhook'],
  ...['origin', 'record', 'service', 'application', 'errors', 'pages'],
]
/** A check can report a failure for this long after the network has returned. */
export const noticeMs = 30_000

const isSeenAlone = ({ key }: PastProblem): boolean => key.endsWith(mark)

export const usualKey = (row: PastProblem): string =>
  isSeenAlone(row) ? row.key.slice(0, -mark.length) : row.key

export const asSeenAlone = (sighting: Sighting): Sighting =>
  symptomKinds.includes(sighting.kind) ? { ...sighting, key: sighting.key + mark } : sighting

/** Returns the other accounts with their usual keys. */
export function withoutContradicted(accounts: readonly PastProblem[]): PastProblem[] {
  const witnessed = accounts.filter(
    row => row.kind === 'edge' && row.seenBy[0] !== row.edge && !isSeenAlone(row),
  )
  const outagesOf = Map.groupBy(witnessed, ({ edge }) => edge)
  const isContradicted = ({ seenBy, beganAt, lastAt }: PastProblem): boolean =>
    (outagesOf.get(seenBy[0]) ?? []).some(
      outage => outage.beganAt <= lastAt && Math.max(beganAt, lastAt - noticeMs) <= outage.lastAt + noticeMs,
    )
  return accounts.flatMap(row => {
    if (!isSeenAlone(row)) return row
    return isContradicted(row) ? [] : { ...row, key: usualKey(row) }
  })
}
