// A rule protects a file at every URL that leads to it: a rewrite, a clean URL, or an error page. For `_proxy.json`
// and middleware, that holds only where the file is not public by its CID: in a team, or if it is encrypted.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { SiteFunctions } from '../dependencies.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import type { AccessGuard, Next } from '../rules/access-guard.ts'
import { Visit } from '../rules/rule-matcher.ts'
import type { RuleSet } from '../rules/rule-set.ts'
import { discard } from '../semantics/body.ts'
import { type Answer, emptyResponse } from '../semantics/message.ts'
import { formatPath } from '../semantics/request-target.ts'
import { revalidate } from '../sites/file-cache-control.ts'
import { cleanUrlOf, isPage } from '../sites/url-style.ts'
import { accessRulesOf } from './access-rules.ts'
import { missing } from './file-or-redirect.ts'
import { type FindRules, rulesUnknown } from './site-rules.ts'

export function protectedFiles(
  find: FindRules,
  guard: AccessGuard,
  functions: SiteFunctions | undefined,
): IngressStep {
  const byVersion: IngressStep = (context, next) => {
    const file = required(context, 'file')
    const target = required(context, 'target')
    const isElsewhere = cleanPath(file.segments) !== cleanPath(target.segments)
    return andThen(
      isElsewhere ? functions?.find(required(context, 'site'), context.request) : undefined,
      (table): Answer => {
        const match = table?.match(file.segments)
        if (match === 'source' || match?.guardsFiles) return missing(404, target)
        return guardFile(guard, accessRulesOf(required(context, 'rules').proxy), context, next)
      },
    )
  }
  return (context, next) => {
    const { isForFiles, filesOf, admission } = context.request
    if (((isForFiles || filesOf) && !admission) || required(context, 'file').hasOneName) return next(context)
    const set = find(context)
    if (set === 'unknown') return rulesUnknown()
    if (admission) return guardFile(guard, set, { ...context, ...admission }, next)
    return guardFile(
      guard,
      set,
      context,
      guard.hidesFiles(context) ? admitted => byVersion(admitted, next) : next,
    )
  }
}

function guardFile(
  guard: AccessGuard,
  set: RuleSet | undefined,
  context: RequestContext,
  next: Next,
): Answer {
  if (!set?.dependsOnPaths) return next(context)
  const { segments, plain } = required(context, 'file')
  const visit = new Visit(context, segments)
  const rules = set
    .select(visit)
    .filter(rule => (rule.keepsOut || rule.effect.action === 'allow') && !context.logins?.includes(rule.id))
  if (rules.length === 0) return next(context)
  // A sign-in service has rules of its own, which may not know this spelling.
  if (rules.some(({ effect }) => effect.action === 'auth') && hasUnusualSlash(context))
    return emptyResponse(302, [
      ['Location', formatPath(segments, false) + required(context, 'target').query],
      ['Cache-Control', revalidate],
    ])
  return andThen(guard.enforce(visit, set, rules, next), response => {
    if (plain.status === 200 || response.status === plain.status) return response
    // A wrong link must not ask for the password of the error page.
    discard(response.body)
    return missing(plain.status as 404 | 410 | 451, required(context, 'target'))
  })
}

/** Whether a page was requested at a URL that only the site's own style gives it (sites/url-style.ts). */
function hasUnusualSlash(context: RequestContext): boolean {
  const { segments } = required(context, 'file')
  const target = required(context, 'target')
  if (!required(context, 'rules').headers.setsTrailingSlash || !isPage(segments.at(-1)!)) return false
  const usual = cleanUrlOf(segments)
  const isClean = usual.segments.join('/').normalize() === target.segments.join('/').normalize()
  return isClean && usual.segments.length > 0 && usual.directory !== target.directory
}

const cleanPath = (segments: readonly string[]): string =>
  segments.join('/').replace(/(^|\/)index\.html$|\.html$/, '')
