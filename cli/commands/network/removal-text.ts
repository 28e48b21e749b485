// What `inxt network remove` says before it removes a member from a team.

import { Fault } from '../../../base/fault.ts'
import type { RemovalChoices, RemovalPlan } from '../../../client/team/remove-member.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal } from '../../terminal.ts'
import { listed } from '../publication-options.ts'
import type { EndingServices } from './ending-services.ts'
import { expiryLines } from './inheritance-text.ts'

type Removal = RemovalPlan & EndingServices

/** Standard error has the question, so that it also appears with --json. Faults: input/*. */
export async function confirmRemoval(
  plan: Removal,
  choices: RemovalChoices,
  { yes, stopTransfers }: { readonly yes: boolean; readonly stopTransfers?: boolean },
): Promise<void> {
  if (!choices.keepsKeys && !stopTransfers) requireNoTransfers(plan)
  createTerminal(process.stderr).line(`\n  ${removalLines(plan, choices).join('\n  ')}\n`)
  if (needsConsent(plan, choices)) await requireConsent(yes)
}

/** An edge is often removed because edges do not answer, so that alone is no reason to ask. */
export function needsConsent(plan: Removal, { keepsKeys }: RemovalChoices): boolean {
  const unread = plan.member.role === 'edge' ? [] : [...plan.unreadDomains, ...plan.unreadSites]
  const keys = keepsKeys ? [] : keyTexts(plan)
  return [keys, plan.services, plan.expiringZones, unread].some(list => list.length > 0)
}

function requireNoTransfers({ member, dnsKeys }: RemovalPlan): void {
  const transfers = dnsKeys.flatMap(({ domain, servers }) =>
    servers.length === 0 ? [] : `${domain} with ${servers.join(', ')}`,
  )
  if (transfers.length === 0) return
  throw new Fault('input/invalid', `the zone transfers of ${listed(transfers)} would stop`, {
    meaning: `They use keys that ${member.name} made, which end with the removal. Nothing was changed.`,
    hint: 'Keep each key with `inxt key dns adopt`, or give `inxt network remove` --keep-keys or --stop-transfers.',
  })
}

const keyTexts = ({ keys, deployKeys, dnsKeys }: RemovalPlan): string[] => [
  ...keys.map(({ name }) => `the key ${name}`),
  ...deployKeys.map(({ site }) => `the deploy key of ${site}`),
  ...dnsKeys.map(({ domain, name }) => `the key ${name} of ${domain}`),
]

export function removalLines(plan: Removal, { heir, keepsKeys }: RemovalChoices): string[] {
  const { name } = plan.member
  const lineIf = (items: readonly string[], text: (list: string) => string): string[] =>
    items.length === 0 ? [] : [text(listed(items))]
  const keys = keyTexts(plan)
  const heading = keepsKeys
    ? `These keys go on working, as yours. ${name} may have copies of them:`
    : `These keys end with ${name}, unless you add --keep-keys:`
  return [
    'All sites, domains and their data stay with the team.',
    ...(heir === undefined ? [] : lineIf(plan.sites, list => `${heir.name} can change ${list}.`)),
    ...lineIf(keys, () => heading),
    ...keys.map(text => `  ${text}`),
    `Invitations, Redis passwords, purge keys, pinning keys and service registrations that ${name} made end.`,
    ...lineIf(plan.services, list => `These services end, until another member registers them: ${list}.`),
    ...lineIf(
      plan.unreadSites,
      list => `No edge answers with the services of ${list}, so they are not listed.`,
    ),
    ...expiryLines(plan, name),
    ...lineIf(plan.followedKeys, list => `${list} follows a key. If that ends, its last version stays.`),
    ...lineIf(
      plan.unreadDomains,
      list => `No edge answers with the records of ${list}, so its keys are not listed.`,
    ),
    ...lineIf(
      plan.member.role === 'edge' ? [] : plan.signedDomains,
      list => `${list} stays signed. \`inxt domain show\` says who has its keys, and how to replace them.`,
    ),
    ...plan.liveVersions.map(
      ({ name, root, by }) =>
        `${by} published the live version of ${name}, ${root}. It reads the secrets until another is published.`,
    ),
  ]
}
