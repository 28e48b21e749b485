// Judges whether the CAA records of a zone let the edges get its certificates.

import { caaObstacle, usualAuthority } from '../../resolver/zone/caa.ts'
import { type CheckResult, ok, warning } from './check-result.ts'
import type { Visit } from './visit-host.ts'

export type CaaSet = { readonly owner: string; readonly records: readonly string[] }

/** Only warns, because visitors notice such a record only when a certificate expires. */
export function checkCaa(
  zone: string,
  caa: CaaSet | undefined,
  hasWildcards: boolean,
  visits: readonly Visit[],
): CheckResult {
  const issuers = visits.flatMap(({ issuer }) => issuer ?? [])
  const isUsual = issuers.length === 0 || issuers.some(issuer => issuer.includes("Let's Encrypt"))
  const authority = isUsual ? usualAuthority : undefined
  for (const tag of hasWildcards ? (['issue', 'issuewild'] as const) : (['issue'] as const)) {
    const obstacle = caa && caaObstacle(caa.records, tag, authority)
    if (obstacle === undefined) continue
    const hint =
      authority === undefined
        ? `Add a record \`${tag}\` without parameters for the authority of the edges.`
        : `If the edges use that authority, add ${caa!.owner}. IN CAA 0 ${tag} "${authority}"`
    return warning('CAA', `the CAA records of ${caa!.owner} ${obstacle}`, hint)
  }
  return ok('CAA', zone)
}
