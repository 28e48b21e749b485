// Why DNS chooses an edge or leaves it out (`inxt why`).

/** DNS returns such an edge, at least to other clients or at other times. */
type NamingReason =
  | 'nearest'
  | 'fallback'
  | 'shares load'
  /** As near as the chosen edges, and named in other answers. */
  | 'takes turns'
  | 'farther'
  | 'overloaded'
  | 'saves its traffic allowance'
  | 'operator map'
  | 'smaller share for its reputation'
  | 'returning after a failure'

const barringReasons = [
  'not signed by the owner',
  'not admitted by the owner',
  'refused by its operator',
  'cannot serve all of the site',
  'excluded for its reputation',
  'ports closed',
  'fails its probes',
  'fails or is stale for the site',
  'not paid by the owner',
  'wrong clock',
  'behind the chain',
  'starting',
  'suspected',
  'waiting after repeated failures',
  'not alive',
] as const

export type SelectionReason = NamingReason | (typeof barringReasons)[number]

/** Whether DNS may send visitors of the site to the edge. For the reason of a later release, the share decides. */
export function mayBeNamed(candidate: { isChosen: boolean; reason: string; share?: number | undefined }) {
  const { isChosen, reason, share = 1 } = candidate
  return isChosen || (share > 0 && (share < 1 || !barringReasons.some(one => one === reason)))
}
