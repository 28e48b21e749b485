// What `inxt network remove` and `assign` say before they move names and domains, in a network that is no team.

import { listed } from '../../../base/text/counted.ts'
import type { InheritancePlan } from '../../../client/plan-inheritance.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal } from '../../terminal.ts'
import { timeText } from '../publication-options.ts'

export interface Parties {
  readonly leaver: string
  readonly heir: string | undefined
  /** The heir gets these names. */
  readonly names: readonly string[]
}

/** Standard error has the question, so that it also appears with --json. Fault input/declined. */
export async function confirmInheritance(
  plan: InheritancePlan,
  parties: Parties,
  yes: boolean,
): Promise<void> {
  const lines = inheritanceLines(plan, parties)
  if (lines.length > 0) createTerminal(process.stderr).line(`\n  ${lines.join('\n  ')}\n`)
  if (parties.names.length > 0) await requireConsent(yes)
}

export function expiryLines(
  { expiringZones }: Pick<InheritancePlan, 'expiringZones'>,
  leaver: string,
): string[] {
  if (expiringZones.length === 0) return []
  return [
    ...expiringZones.map(({ name, endsAtS }) => {
      const when = endsAtS === null ? 'when its signatures expire' : `at ${timeText(1000 * endsAtS)}`
      return `${leaver} signed the zone file of ${name}. It stops resolving ${when}, unless it is renewed.`
    }),
    `Get the key folder that \`inxt domain zone keys\` shows to ${leaver}, and run \`inxt domain zone keep\` with it.`,
  ]
}

function inheritanceLines(plan: InheritancePlan, { leaver, heir, names }: Parties): string[] {
  const lineIf = (items: readonly string[], text: (list: string) => string): string[] =>
    items.length === 0 ? [] : [text(listed(items))]
  const domains = plan.domains.map(({ domain, site }) => {
    const holder = site === undefined || names.includes(site) ? heir : `the owner of ${site}`
    return `${domain} passes to ${holder}, with its records and its name servers.`
  })
  return [
    ...lineIf(
      names,
      list => `${heir} inherits ${list}, with content, functions, secrets, stored values and volumes.`,
    ),
    ...domains,
    ...lineIf(
      names,
      () => `Previews end, and so do the Redis passwords, purge keys and service registrations of ${leaver}.`,
    ),
    ...lineIf(
      plan.deployKeys,
      list => `The deploy key of ${list} ends, with all that it signed. Run \`inxt key deploy new\` again.`,
    ),
    ...lineIf(
      plan.followedKeys,
      list => `${list} follows a key. A pinning key of ${leaver} ends, and its last version stays.`,
    ),
    ...plan.dnsKeys.map(
      ({ domain, name }) => `The key ${name} of ${domain} ends. Make another with \`inxt key dns add\`.`,
    ),
    ...lineIf(
      plan.signedDomains,
      list =>
        `${list} stays signed. To replace its keys, get the folder that \`inxt domain zone keys\` shows to ${leaver}.`,
    ),
    ...expiryLines(plan, leaver),
    ...lineIf(
      plan.unreadDomains,
      list => `No edge answers with the records of ${list}, so its keys are not listed.`,
    ),
    ...plan.liveVersions.map(
      ({ name, root }) =>
        `${leaver} published the live version of ${name}, ${root}. It reads the secrets until another is published.`,
    ),
    ...lineIf(
      plan.earlierEdges,
      list => `${list} runs release 0.3.0, which goes on accepting the signatures of ${leaver}.`,
    ),
    ...lineIf(
      names.length + domains.length > 0 ? plan.silentEdges : [],
      list => `${list} does not answer. If it runs release 0.3.0, upgrade it before it returns.`,
    ),
  ]
}
