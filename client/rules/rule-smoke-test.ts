// Applies the smoke test (client/smoke-test/) to the addition and the removal of a rule.

import { keepsOut, ruleTraits, type SiteRule } from '../../base/api/rules.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import { isSafeToRequest } from '../../base/smoke-test-paths.ts'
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

export interface RuleStep<Result> extends Pick<Change<Result>, 'change' | 'undoCommand' | 'onWarning'> {
  readonly rule: SiteRule
  readonly undo: () => Promise<unknown>
}

/** A block or a maintenance page is often urgent, and the site slow. */
const urgentMs = 3000
const signInStatuses = [302, 303, 307]

/** Returns a page that the rule covers, if its only conditions are hosts and paths. */
export function pageOfRule({ when }: SiteRule, siteHost: string): Page {
  const pattern = when?.paths?.[0] ?? '/'
  const path = pattern.replace(/\/\*$/, '/').replaceAll(/\*|:[a-z]\w*/gi, 'page')
  const host = when?.hosts?.[0]?.replace('*', 'www') ?? siteHost
  return { host, path: path.toWellFormed().replaceAll(/[^!-~]+/g, encodeURIComponent) }
}

/** A limit causes no server error unless it needs the country database, and a test would use up its rate. */
export const canBreakPages = (rule: SiteRule): boolean => rule.action !== 'limit' || hasCountries(rule)

/** Also tests a page of the rule, which nobody may have visited. Faults: publish/broken, and those of `change`. */
export async function addIfWorking<Result>(
  site: SmokeTarget,
  siteHost: string,
  step: RuleStep<Result>,
): Promise<Result> {
  const own = pageOfRule(step.rule, siteHost)
  const isOwn = ({ host, path }: Page): boolean => host === own.host && path === own.path
  const pages = isSafeToRequest(own.path) ? [own, ...site.pages.filter(page => !isOwn(page))] : site.pages
  const { isUrgent } = ruleTraits[step.rule.action]
  const before = await visitPages({
    ...site,
    pages,
    ...(isUrgent && { budgetMs: urgentMs, pageMs: urgentMs }),
  })
  return change(site, 'the rule', before, step)
}

/** A page that the rule has hidden did not work before, so its failure is a warning. Faults as `addIfWorking`. */
export async function removeIfWorking<Result>(site: SmokeTarget, step: RuleStep<Result>): Promise<Result> {
  const isHidden = (page: PageResult): boolean =>
    step.rule.action === 'limit'
      ? page.status === 429
      : keepsOut(step.rule) && (isGuarded(page) || signInStatuses.includes(page.status ?? 0))
  const found = await visitPages(site)
  const open = found.filter(page => !isHidden(page))
  const result = await change(site, 'the removal of the rule', open, step)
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
    change: () => step.change().catch(keepUnconfirmed),
  })
  if (isFault(result)) throw result
  return result
}
