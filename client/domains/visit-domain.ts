// Gives `inxt domain check` the findings of the check of host names that `inxt doctor` makes.

import { HostCheck } from '../checks/check-hosts.ts'
import type { CheckResult } from '../checks/check-result.ts'
import type { Target } from '../checks/choose-hosts.ts'
import { usualRoots } from '../checks/diagnose.ts'
import { checkPages } from '../checks/visit-host.ts'
import { type NameServerAddress, ZonePath } from '../checks/zone-path.ts'
import type { DomainSession } from './domain-session.ts'

/** Leaves out silent name servers, DNSSEC and certificates, for which a move needs other advice. */
export async function visitDomain(
  { domain, network, zone }: DomainSession,
  targets: readonly Target[],
  servers: readonly NameServerAddress[],
): Promise<{ problems: string[]; notes: string[] }> {
  using path = new ZonePath({ roots: usualRoots })
  const check = new HostCheck({ ...network, serving: [], helper: zone.answering[0], path, needsPage: false })
  await check.checkZone(domain, targets, servers)
  const pages = checkPages(check.visits, () => false).filter(({ state }) => state !== 'ok')
  const all = [...check.results, ...pages]
  // A page that works over HTTPS is only a note, because port 80 may be closed on purpose.
  const isProblem = (one: CheckResult) => (pages.includes(one) ? one.state === 'failed' : !one.isUnchecked)
  const textOf = ({ what, hint }: CheckResult): string => `${what}. ${hint}`.trim()
  return {
    problems: all.filter(isProblem).map(textOf),
    notes: all.filter(one => !isProblem(one)).map(textOf),
  }
}
