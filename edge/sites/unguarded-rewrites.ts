// Finds rewrites that serve a protected path at an open one. Access rules apply to the path that a visitor asks for.

import { samplePath } from './path-pattern.ts'
import type { AccessRule } from './proxy-file.ts'
import { type ProxySettings, patternOf } from './proxy-settings.ts'
import type { Redirect, Redirects } from './redirects.ts'

export function restricts({ allow, deny, passwordSecret }: AccessRule): boolean {
  return (allow ?? deny ?? passwordSecret) !== undefined
}

/** Returns a note for each such line of `_redirects`. It tries sample paths, so it can miss one. */
export function unguardedRewrites(redirects: Redirects, proxy: ProxySettings): string[] {
  const guarded = proxy.file.access
    .filter(restricts)
    .flatMap(rule => rule.path.map(path => `/${samplePath(patternOf(path)).join('/')}`))
  if (guarded.length === 0) return []
  return redirects.rules.flatMap(rule => {
    if (rule.proxiedTo !== undefined) return []
    const query = rule.query.map(({ key, value }) => `${key}=${value}`).join('&')
    for (const segments of requestsFor(rule, guarded)) {
      const found = redirects.find({ ...rule.origin, segments, directory: false, query }, rule.isForced)
      if (found?.rule !== rule || found.outcome.kind !== 'rewrite') continue
      const target = found.outcome.target.segments
      const applying = proxy.accessRulesFor(segments)
      const missed = proxy.accessRulesFor(target).find(one => restricts(one) && !applying.includes(one))
      if (missed === undefined) continue
      const what = `line ${rule.line} of _redirects serves /${target.join('/')} at /${segments.join('/')}`
      return `access[${missed.number - 1}] does not apply where ${what}: add that path to the rule`
    }
    return []
  })
}

/** Returns a path that the rule matches, and those whose star would lead to one of `guarded`. */
function requestsFor({ pattern, to }: Redirect, guarded: readonly string[]): string[][] {
  const { before, star } = pattern
  const sample = samplePath(pattern)
  if (star === undefined || to[1]?.name !== 'splat') return [sample]
  const start = to[0]!.text
  const splats = guarded.filter(path => path.startsWith(start)).map(path => path.slice(start.length))
  const filled = splats.map(splat => `${star.prefix}${splat}${star.suffix}`.split('/').filter(Boolean))
  return [sample, ...filled.map(middle => sample.toSpliced(before.length, 1, ...middle))]
}
