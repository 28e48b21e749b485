// What `inxt network remove` and `assign` say before they move names and domains, in a network that is no team.

import { listed } from '../../../base/text/counted.ts'
import type { InheritancePlan } from '../../../client/team/plan-inheritance.ts'
import { inheritanceWarnings, sentenceIf, type Wording } from '../../../client/team/removal-sentences.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'

export interface Parties {
  readonly leaver: string
  readonly heir: string | undefined
  /** Names that pass to the heir. */
  readonly names: readonly string[]
}

/** Prompts on standard error, so that the question also appears with --json. Fault input/declined. */
export async function confirmInheritance(
  plan: InheritancePlan,
  parties: Parties,
  yes: boolean,
): Promise<void> {
  const lines = inheritanceLines(plan, parties)
  if (lines.length > 0) createTerminal(process.stderr).line(`\n  ${lines.join('\n  ')}\n`)
  if (parties.names.length > 0) await requireConsent(yes)
}

export const wording: Wording = { list: listed, time: timeText }

function inheritanceLines(plan: InheritancePlan, { leaver, heir, names }: Parties): string[] {
  const domains = plan.domains.map(({ domain, site }) => {
    const holder = site === undefined || names.includes(site) ? heir : `the owner of ${site}`
    return `${domain} passes to ${holder}, with its records and its name servers.`
  })
  return [
    ...sentenceIf(
      wording,
      names,
      list => `${heir} inherits ${list}, with content, functions, secrets, stored values and volumes.`,
    ),
    ...domains,
    ...sentenceIf(
      wording,
      names,
      () => `Previews end, and so do the Redis passwords, purge keys and service registrations of ${leaver}.`,
    ),
    ...sentenceIf(
      wording,
      plan.deployKeys,
      list =>
        `The deploy key of ${list} is revoked, with all that it signed. Run \`inxt key deploy new\` again.`,
    ),
    ...plan.dnsKeys.map(
      ({ domain, name }) =>
        `The key ${name} of ${domain} is revoked. Create another with \`inxt key dns add\`.`,
    ),
    ...inheritanceWarnings(plan, leaver, wording),
  ]
}
