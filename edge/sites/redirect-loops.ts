// Finds redirect loops, rules without effect and rewrites to missing files before a site is published.
//
// Browsers report a loop only after twenty redirects. Each rule is therefore tested with a sample URL and followed as a
// browser would do it. Edges do not need this check: they apply one rule per request.

import { formatPath, parseTarget } from '../semantics/request-target.ts'
import { samplePath } from './path-pattern.ts'
import {
  createRedirects,
  isRewrite,
  type LineError,
  type Redirect,
  type Redirects,
  type RequestedAddress,
} from './redirects.ts'

/** Redirects that browsers follow. */
const hopsMax = 20

/** `isThere` returns whether the site has a file for decoded path segments. */
export function findRedirectLoops(
  redirects: Redirects,
  isThere: (segments: readonly string[]) => boolean,
): { readonly errors: readonly LineError[]; readonly notes: readonly LineError[] } {
  const errors: LineError[] = []
  const notes: LineError[] = []
  for (const rule of redirects.rules) {
    const { line } = rule
    const what = isRewrite(rule.status) ? missingTarget(rule, isThere) : findLoop(rule, redirects, isThere)
    if (what !== undefined) errors.push({ line, what })
    else if (!isRewrite(rule.status) && !createRedirects([rule]).find(sampleOf(rule), rule.isForced))
      notes.push({
        line,
        what: 'the rule has no effect: it leads to the same page, since a trailing slash is ignored',
      })
  }
  return { errors, notes }
}

/** Checks only rules without placeholders, because others may match existing files. */
function missingTarget(
  { status, to, proxiedTo }: Redirect,
  isThere: (segments: readonly string[]) => boolean,
): string | undefined {
  if (status !== 200 || to.length > 1 || proxiedTo !== undefined) return undefined
  const target = parseTarget('GET', to[0]!.text)
  return isThere(target.segments)
    ? undefined
    : `the site has nothing at ${formatPath(target.segments, false)}`
}

function findLoop(
  rule: Redirect,
  redirects: Redirects,
  isThere: (segments: readonly string[]) => boolean,
): string | undefined {
  const start = sampleOf(rule)
  if (createRedirects([rule]).find(start, rule.isForced) === undefined) return undefined
  // An earlier rule or a file may answer this URL.
  if (!rule.isForced && isThere(start.segments)) return undefined
  let requested = start
  for (let hop = 0; hop < hopsMax; hop++) {
    const forced = redirects.find(requested, true)
    if (forced === undefined && isThere(requested.segments)) return undefined
    const outcome = (forced ?? redirects.find(requested, false))?.outcome
    if (outcome?.kind !== 'redirect' || !outcome.location.startsWith('/')) return undefined
    requested = { ...rule.origin, ...parseTarget('GET', outcome.location.replace(/#.*$/, '')) }
  }
  return `redirect loop: ${formatPath(start.segments, false)} is redirected more than ${hopsMax} times`
}

/** A URL that the rule matches. */
function sampleOf({ pattern, query, origin }: Redirect): RequestedAddress {
  const given = new URLSearchParams(
    query.map(({ key, value, isName }): [string, string] => [key, isName ? 'x' : value]),
  )
  const path = `${formatPath(samplePath(pattern), false)}${given.size === 0 ? '' : `?${given}`}`
  return { ...origin, ...parseTarget('GET', path) }
}
