// Reads the form and the queries of a rule that release 0.6.0 has signed as additional paths. Only its signer could
// rewrite such a rule, so the reader stays (docs/design/operation.md).

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { hasQueries, keepsOut, type SiteRule, siteRule } from './site-rule.ts'

const pathStart = '/.inxt/rule/'
const field = v.optional(v.unknown())
const additions = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({ form: field, sessionS: field, queries: field, exceptQueries: field, hasPaths: field }),
)

/** For a rule that a user wrote, whose own paths must not be read as additions. Fault input/invalid. */
export function refuseReservedPaths(rule: SiteRule): void {
  const reserved = rule.when?.paths?.find(path => path.startsWith(pathStart))
  if (reserved !== undefined)
    throw new Fault('input/invalid', `the path ${reserved} is reserved`, { hint: 'Leave that path out.' })
}

/** A rule whose additions are unknown or invalid applies as it is stored. */
export function decodeRule(stored: SiteRule): SiteRule {
  const paths = stored.when?.paths ?? []
  const first = paths.findIndex(path => path.startsWith(pathStart))
  if (first < 0 || !keepsOut(stored)) return stored
  const parts = paths.slice(first).map(path => path.slice(pathStart.length))
  const added = v.safeParse(additions, Buffer.from(parts.join(''), 'base64url').toString())
  if (!added.success) return stored
  const { queries, exceptQueries, hasPaths, form, sessionS } = added.output
  const { success, output } = v.safeParse(siteRule, {
    ...stored,
    ...defined({ form, sessionS }),
    when: defined({ ...stored.when, queries, paths: hasPaths && paths.slice(0, first) }),
    ...(stored.unless && { unless: defined({ ...stored.unless, queries: exceptQueries }) }),
  })
  return success && ('form' in output || hasQueries(output)) ? output : stored
}

const defined = (fields: object): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
