// What `inxt network remove` says before it removes a member from a team.

import { listed } from '../../../base/text/counted.ts'
import type { EndingServices } from '../../../client/team/ending-services.ts'
import { needsConsent } from '../../../client/team/removal-requests.ts'
import {
  endingVersionsText,
  keyTexts,
  sentenceIf,
  teamWarnings,
  type Wording,
} from '../../../client/team/removal-sentences.ts'
import type { RemovalChoices, RemovalPlan } from '../../../client/team/remove-member.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'

const wording: Wording = { list: listed, time: timeText }

type Removal = RemovalPlan & EndingServices

/** Prompts on standard error, so that the question also appears with --json. Fault input/declined. */
export async function confirmRemoval(plan: Removal, choices: RemovalChoices, yes: boolean): Promise<void> {
  createTerminal(process.stderr).line(`\n  ${removalLines(plan, choices).join('\n  ')}\n`)
  if (needsConsent(plan, choices)) await requireConsent(yes)
}

export function removalLines(plan: Removal, { heir, keepsKeys }: RemovalChoices): string[] {
  const { name } = plan.member
  const keys = keyTexts(plan)
  const heading = keepsKeys
    ? `These keys keep working, as yours. ${name} may have copies of them:`
    : `These keys are revoked when ${name} is removed, unless you add --keep-keys:`
  return [
    'Sites, their live versions, domains and data stay with the team.',
    endingVersionsText(name),
    ...(heir === undefined
      ? []
      : sentenceIf(wording, plan.sites, list => `${heir.name} can change ${list}.`)),
    ...sentenceIf(wording, keys, () => heading),
    ...keys.map(text => `  ${text}`),
    `Invitations, Redis passwords, purge keys, pinning keys and service registrations that ${name} ` +
      'created are revoked.',
    ...sentenceIf(
      wording,
      plan.services,
      list => `These services end, until another member registers them: ${list}.`,
    ),
    ...teamWarnings(plan, wording),
  ]
}
