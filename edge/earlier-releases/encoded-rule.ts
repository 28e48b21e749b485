// Release 0.6.0 signs the form and the queries of a rule that keeps visitors out as additional paths. Its edges demand
// that from commands, and its stored rules stay so (docs/decisions/0114).

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { hasQueries, keepsOut, ruleLimits, type SiteRule, siteRule } from '../rules/site-rule.ts'

const pathStart = '/.inxt/rule/'
const partPattern = new RegExp(`.{1,${ruleLimits.pathLengthMax - pathStart.length}}`, 'g')

function encode(rule: SiteRule): SiteRule {
  const { form, sessionS, ...rest } = rule as Extract<SiteRule, { action: 'password' }>
  if (!keepsOut(rule) || !(form || hasQueries(rule))) return rule
  const { queries, paths, ...when } = rule.when ?? {}
  const { queries: exceptQueries, ...unless } = rule.unless ?? {}
  const json = JSON.stringify({ form, sessionS, queries, exceptQueries, hasPaths: paths && true })
  const parts = Buffer.from(json).toString('base64url').match(partPattern)!
  return {
    ...rest,
    when: { ...when, paths: [...(paths ?? ['/*']), ...parts.map(part => pathStart + part)] },
    ...(rule.unless && { unless }),
  }
}

/** Returns `rule` itself if it needs no encoding. Fault input/invalid. */
export function encodeRule(rule: SiteRule): SiteRule {
  const stored = encode(rule)
  if ((stored.when?.paths?.length ?? 0) <= ruleLimits.pathsMax) return stored
  throw new Fault('input/invalid', 'the rule has too many paths and query parameters', {
    meaning: `A rule has room for ${ruleLimits.pathsMax} paths, and a form or a query takes at least one.`,
    hint: 'Split it into several rules.',
  })
}

/** For a rule that a user wrote, whose own paths must not be read as additions. Fault input/invalid. */
export function requireEncodable(rule: SiteRule): void {
  const reserved = rule.when?.paths?.find(path => path.startsWith(pathStart))
  if (reserved !== undefined)
    throw new Fault('input/invalid', `the path ${reserved} is reserved`, {
      meaning: `Release 0.6.0 stores forms and queries in paths below ${pathStart}.`,
      hint: 'Leave that path out.',
    })
  encodeRule(rule)
}

/** A rule whose additions are unknown or invalid applies as it is stored. */
export function decodeRule(stored: SiteRule): SiteRule {
  const paths = stored.when?.paths ?? []
  const first = paths.findIndex(path => path.startsWith(pathStart))
  if (first < 0) return stored
  const parts = paths.slice(first).map(path => path.slice(pathStart.length))
  const { queries, exceptQueries, hasPaths, form, sessionS } = decode(parts.join(''))
  const { success, output } = v.safeParse(siteRule, {
    ...stored,
    ...defined({ form, sessionS }),
    when: defined({ ...stored.when, queries, paths: hasPaths && paths.slice(0, first) }),
    ...(stored.unless && { unless: defined({ ...stored.unless, queries: exceptQueries }) }),
  })
  return success && `${encode(output).when?.paths}` === `${paths}` ? output : stored
}

function decode(text: string): Record<string, unknown> {
  try {
    return { ...JSON.parse(Buffer.from(text, 'base64url').toString()) }
  } catch {
    return {}
  }
}

const defined = (fields: object): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
