// Applies the smoke test (client/smoke-test/) to the addition and the removal of a rule.

import { Fault, isFault } from '../../base/fault.ts'
import { isProtective, keepsOut, ruleTraits, type SiteRule } from '../../edge/rules/site-rule.ts'
import type { Page } from '../smoke-test/choose-pages.ts'
import {
  type Change,
  comparePages,
  failureText,
  isGuarded,
  type PageResult,
  type SmokeTarget,
  visitPages,
  withSmokeTest,
} from '../smoke-test/smoke-test.ts'
import { hasCountries } from './old-countries.ts'

export interface RuleStep<Result>
  extends Pick<Change<Result>, 'change' | 'undo' | 'redo' | 'undoCommand' | 'onWarning'> {
  readonly rule: SiteRule
}

/** A block or a maintenance page is often urgent, and the site slow. */
const urgentMs = 3000
const signInStatuses = [302, 303, 307]

/** Returns a page to ask a sign-in service about. The page itself is not requested, since it may be an action. */
export function pageOfRule({ when }: SiteRule, siteHost: string): Page {
  const pattern = when?.paths?.[0] ?? '/'
  const path = pattern.replace(/\/\*$/, '/').replaceAll(/\*|:[a-z]\w*/gi, 'page')
  const host = when?.hosts?.[0]?.replace('*', 'www') ?? siteHost
  return { host, path: path.toWellFormed().replaceAll(/[^!-~]+/g, encodeURIComponent) }
}

/** A limit causes no server error unless it needs the country database, and a test would use up its rate. */
export const canBreakPages = (rule: SiteRule): boolean => rule.action !== 'limit' || hasCountries(rule)

const refuseUndo = (reason: string) => () => Promise.reject(new Fault('rule/weakens', reason))

/** A rule that protects the site stays in any case. Faults: publish/broken, and those of `change`. */
export async function addIfWorking<Result>(site: SmokeTarget, step: RuleStep<Result>): Promise<Result> {
  const { rule } = step
  // A learned page may be what the rule is meant to protect.
  const target = keepsOut(rule) ? { ...site, pages: site.pages.filter(page => !page.isLearned) } : site
  const { isUrgent } = ruleTraits[rule.action]
  const before = await visitPages({ ...target, ...(isUrgent && { budgetMs: urgentMs, pageMs: urgentMs }) })
  const undo = keepsOut(rule) || isProtective(rule) ? refuseUndo('it protects the site') : step.undo
  return change(target, 'the rule', before, { ...step, undo })
}

/** A page that the rule has hidden did not work before, so its failure is a warning. Faults as `addIfWorking`. */
export async function removeIfWorking<Result>(site: SmokeTarget, step: RuleStep<Result>): Promise<Result> {
  const isHidden = (page: PageResult): boolean =>
    step.rule.action === 'limit'
      ? page.status === 429
      : keepsOut(step.rule) && (isGuarded(page) || signInStatuses.includes(page.status ?? 0))
  const found = await visitPages(site)
  const open = found.filter(page => !isHidden(page))
  const undo = step.rule.action === 'allow' ? refuseUndo('the rule let visitors skip others') : step.undo
  const result = await change(site, 'the removal of the rule', open, { ...step, undo })
  const hidden = found.filter(isHidden).map(({ host, path }) => ({ host, path, status: 200, about: '' }))
  const [failing] = (await comparePages(site, hidden.slice(0, 1))).broken
  if (failing !== undefined)
    step.onWarning?.(`Visitors reach the site again, but ${failureText(failing)}. Run \`inxt doctor\`.`)
  return result
}

/** The edges that have confirmed a change apply it even if another one is down, so they are tested all the same. */
async function change<Result>(
  site: SmokeTarget,
  what: string,
  before: readonly PageResult[],
  step: RuleStep<Result>,
): Promise<Result> {
  const keepUnconfirmed = (error: unknown): Fault | Promise<never> =>
    isFault(error, 'rule/unconfirmed') ? error : Promise.reject(error)
  const result = await withSmokeTest<Result | Fault>(site, {
    ...step,
    what,
    before,
    warnsIfKept: true,
    change: () => step.change().catch(keepUnconfirmed),
    redo: () => step.redo().catch(keepUnconfirmed),
  })
  if (isFault(result)) throw result
  return result
}
