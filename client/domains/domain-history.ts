// Who changed what in a domain, as far as its log still holds it.

import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { differenceLines } from '../../resolver/changes/draft.ts'
import { withoutImpliedLines } from '../../resolver/changes/overrides.ts'

export interface DnsChange {
  readonly domain: string
  readonly id: string
  /** Time by the author's clock, in ms since the epoch. */
  readonly at: number
  /** Account of a member or an API token, or the creator of the DNS key `keyName`. */
  readonly by: string
  readonly keyName?: string
  readonly note: string
  readonly difference: readonly string[]
}

/** Returns the changes, newest first. */
export function dnsChangesOf(
  log: ChangeLog,
  claim: Pick<ClaimEntry, 'site'> | undefined,
  countMax = Number.POSITIVE_INFINITY,
): DnsChange[] {
  return log.changes
    .toReversed()
    .slice(0, countMax)
    .map(change => {
      const { id, at, note, writes } = change
      const granting = change.certificate
        ? undefined
        : log.changes.find(({ grant }) => grant?.id === change.by)
      const lines = differenceLines(writes)
      const impliesNothing = claim?.site === noSite || change.primary !== undefined
      return {
        domain: log.id.domain,
        id,
        at,
        by: log.accountOf(granting ?? change, signerOfText)!,
        ...(granting && { keyName: granting.grant!.name }),
        note,
        difference: impliesNothing ? withoutImpliedLines(lines) : lines,
      }
    })
}
