// The real check of credentials over names in memory, for tests.

import { Team } from '../../../registry-contract/names/team.ts'
import { SiteAccess, type SiteAccessOptions } from '../site-access.ts'

type Account = { readonly address: string }

/** `accountsOf` returns the owner of a name and its deploy key. */
export function accessFor(
  accountsOf: (label: string) => readonly [owner: Account, delegate?: Account] | undefined,
  options: Partial<SiteAccessOptions> = {},
): SiteAccess {
  const noTeam = new Team()
  return new SiteAccess({
    network: '1:0xaa',
    records: { read: async () => '', version: async () => '' },
    nameOf(label) {
      const [owner, delegate] = accountsOf(label) ?? []
      return owner && { owner: owner.address.toLowerCase(), delegate: delegate?.address.toLowerCase() ?? '' }
    },
    team: () => noTeam,
    date: Date.now,
    ...options,
  })
}
