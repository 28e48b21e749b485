// Judges what the service of a new `auth` rule has answered to the edges, before the rule is stored.

import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { originHint } from '../smoke-test/request-page.ts'

export interface SignInAnswer {
  /** Address of the edge that asked the service. */
  readonly edge: string
  readonly status: number
  readonly cause?: string | undefined
}

interface SignInRule {
  /** The page that the edges asked about. */
  readonly path: string
  readonly isPrivate: boolean
  /** Id of the same rule, if it is in force. */
  readonly presentId?: string | undefined
}

/**
 * Returns warnings. The owner of a site cannot change the edges of other operators, so a minority of those only causes
 * a warning. Fault publish/broken.
 */
export function judgeSignIn(
  answers: readonly SignInAnswer[],
  { path, isPrivate, presentId }: SignInRule,
): string[] {
  if (answers.length === 0)
    return [
      'No edge could test the sign-in service before the rule was stored. Open a protected page to check it.',
    ]
  const failing = answers.filter(({ status }) => status >= 500)
  const [first] = failing
  if (first !== undefined) {
    const { status, cause = 'The service itself sent this status.' } = first
    const edges = listed(failing.map(({ edge }) => edge))
    const what = printableText(
      `${path} would answer ${status} at ${edges}, because the sign-in service fails. ${cause.slice(0, 500)}`,
    )
    if (!isPrivate && 2 * failing.length < answers.length) return [what]
    const remedy = originHint({ status, about: cause }) ?? 'Check the URL, and that the service runs.'
    throw new Fault('publish/broken', what, {
      meaning: presentId ? `The site has this rule already, as ${presentId}.` : 'The rule was not added.',
      hint: remedy,
      terminalHint: presentId ? undefined : 'To add the rule anyway, use --skip-trial.',
    })
  }
  if (answers.some(({ status }) => status === 404))
    return [
      `The sign-in service answers 404, so visitors of ${path} get that status. Check the path of its URL.`,
    ]
  if (answers.some(({ status }) => status < 300))
    return [
      `The sign-in service admits a request for ${path} without credentials. ` +
        'Check that the URL is not that of its login page.',
    ]
  return []
}
