// In a team, a rule protects a file at every URL that leads to it: a rewrite, a clean URL, or an error page. No shared
// cache may keep such a file.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { Privacy, SiteFunctions } from '../dependencies.ts'
import { type IngressStep, required } from '../request-context.ts'
import type { Answer } from '../semantics/message.ts'
import { restricts } from '../sites/unguarded-rewrites.ts'
import { type AccessGuard, isFor, withoutSharing } from './access-rules.ts'
import { missing } from './file-or-redirect.ts'

export function protectedFiles(
  privacy: Privacy | undefined,
  guard: AccessGuard,
  functions: SiteFunctions | undefined,
): IngressStep {
  return (context, next) => {
    const { request, password } = context
    const file = required(context, 'file')
    if (request.isForFiles || request.filesOf || !privacy?.isTeam()) return next(context)
    const target = required(context, 'target')
    const { proxy } = required(context, 'rules')
    const applied = proxy?.accessRulesFor(target.segments) ?? []
    const rules = (proxy?.accessRulesForFile(file.segments) ?? [])
      .filter(isFor(['GET', request.method]))
      .filter(rule => restricts(rule) && !applied.includes(rule))
    const isElsewhere = cleanPath(file.segments) !== cleanPath(target.segments)
    return andThen(isElsewhere ? functions?.find(file.site, request) : undefined, (table): Answer => {
      const match = table?.match(file.segments)
      if (match === 'source' || match?.guardsFiles) return missing(404, target)
      const send = () => andThen(next(context), withoutSharing)
      if (rules.length === 0) return applied.some(restricts) ? send() : next(context)
      if (file.plain.status !== 200) return missing(file.plain.status as 404 | 410 | 451, target)
      return guard.refusal(context, rules, password).then(refusal => refusal ?? send())
    })
  }
}

const cleanPath = (segments: readonly string[]): string =>
  segments.join('/').replace(/(^|\/)index\.html$|\.html$/, '')
