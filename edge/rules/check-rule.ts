// Checks a new rule of a site, including what its schema cannot know. Commands and edges both call it.

import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import { serviceProblems } from '../sites/auth-service.ts'
import { parsePattern } from '../sites/path-pattern.ts'
import { isCountryCode } from '../sites/proxy-file.ts'
import { type SiteRule, siteRule } from './site-rule.ts'

/** Fault input/invalid. */
export function checkRule(json: unknown): SiteRule {
  const rule = parse(siteRule, json, 'input/invalid', 'the rule')
  const [problem] = problemsOf(rule)
  if (problem !== undefined) throw new Fault('input/invalid', problem)
  return rule
}

export function* problemsOf(rule: SiteRule): Generator<string> {
  for (const { paths = [], countries = [] } of [rule.when ?? {}, rule.unless ?? {}]) {
    for (const path of paths) {
      const pattern = path.includes('?')
        ? 'has a query, which needs a condition of its own (--query)'
        : parsePattern(path)
      if (typeof pattern === 'string') yield `the path ${path} ${pattern}`
    }
    for (const code of countries)
      if (!isCountryCode(code)) yield `${code} is not a country code such as DE or GB`
  }
  if (rule.action === 'allow' && !Object.values(rule.when ?? {}).some(Boolean))
    yield 'an allow rule needs a condition, or it would turn the other rules off for everybody'
  if (rule.action === 'limit' && rule.statuses && rule.banS === undefined)
    yield 'a limit that counts responses needs the duration of a ban (--ban)'
  if (rule.action === 'password' && rule.sessionS !== undefined && !rule.form)
    yield 'a session (--session) needs a password form (--form)'
  if (rule.action === 'auth') yield* serviceProblems(rule)
  if (rule.action !== 'redirect') return
  if (!URL.canParse(rule.to, 'http://site')) yield `${rule.to} is not a valid URL`
  if (rule.keepsPath && /[?#]/.test(rule.to))
    yield `the path cannot be appended to ${rule.to}, which has a query or a fragment`
}
