// Answers whether a key may act for a site or a domain now. Whatever accepts a signature asks here at each use.

import type { Team } from './team.ts'

/** The owner of a name with its deploy key, or the holder of a claim. Addresses are in lower case. */
export interface Property {
  readonly owner: string
  readonly delegate?: string
}

/** No signature has this signer. */
const nobody = `0x${'00'.repeat(20)}`

/** As on chain, a deploy key ends with the membership of the owner. Its scopes are in signed/access-rules.ts. */
export function mayAct(
  team: Pick<Team, 'isRemoved'>,
  key: string | undefined,
  { owner, delegate }: Property,
): boolean {
  if (key === undefined || key === nobody || team.isRemoved(key) || team.isRemoved(owner)) return false
  return key === owner || key === delegate
}

/** Returns the owner and the deploy key. The zero address takes the place of one that may not act. */
export function publishersOf(
  team: Pick<Team, 'isRemoved'>,
  name: Required<Property>,
): readonly [owner: string, delegate: string] {
  const acting = (key: string): string => (mayAct(team, key, name) ? key : nobody)
  return [acting(name.owner), acting(name.delegate)]
}
