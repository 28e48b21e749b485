// Who changed what in a domain, as far as its log still holds it.

import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Change } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { differenceLines } from '../../resolver/changes/draft.ts'
import { withoutImpliedLines } from '../../resolver/changes/overrides.ts'
import type { DnsChange } from './api/domains.ts'

type Claim = Pick<ClaimEntry, 'site'> | undefined

/** Returns the changes, newest first. */
export function dnsChangesOf(log: ChangeLog, claim: Claim, countMax?: number): DnsChange[] {
  const newest = log.changes.toReversed().slice(0, countMax)
  return newest.map(change => describeChange(log, claim, change))
}

export function describeChange(log: ChangeLog, claim: Claim, change: Change): DnsChange {
  const { id, at, note, writes } = change
  const granting = change.certificate ? undefined : log.changes.find(({ grant }) => grant?.id === change.by)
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
}
