// Converts the domains and regular expressions of Pi-hole (docs.pi-hole.net/regex/pi-hole).

import { isIpAddress } from '../../base/ip-address.ts'
import type { Conversion } from './conversion.ts'
import { invalidEntry, type Problem } from './omissions.ts'
import { createRuleTest, expressionRule, hostNameIn } from './resolver-syntax.ts'
import { rankOf, ranks } from './rule-order.ts'
import type { Section } from './section.ts'

/** Values of the column `type`. */
export const domainTypes = { allow: 0, deny: 1, allowRegex: 2, denyRegex: 3 } as const

const byType: Problem = {
  what: 'A rule cannot be limited to some record types.',
  hint: 'If it should apply to all types, add it without ;querytype.',
}
const inverted: Problem = {
  what: 'An expression cannot be inverted.',
  hint: 'Block all names with the rule /./, and add exceptions such as @@||school.example^.',
  isImportant: true,
}
const otherReply: Problem = {
  what: 'This rule cannot have its own reply. It is carried over, and blocks like the others.',
  hint: 'If the names need an address, add them to `localRecords`.',
}
const otherSyntax: Problem = {
  what: 'The resolver knows neither approximate matching nor this option.',
  hint: 'Write the rule as an /expression/ in the syntax of RE2.',
}

const replyCodes = new Map([
  ['nxdomain', 'NXDOMAIN'],
  ['refused', 'REFUSED'],
  ['nodata', 'NOERROR;;'],
])

/** Returns a comment for a rule that is switched off. */
export function readRule(row: Section, conversion: Conversion): string | undefined {
  const entry = row.text('domain')
  const type = row.number('type')
  const isAllowed = type === domainTypes.allow || type === domainTypes.allowRegex
  const isRegex = type === domainTypes.allowRegex || type === domainTypes.denyRegex
  const place = `${isAllowed ? 'allowed' : 'denied'} ${isRegex ? 'expressions' : 'domains'}`
  const { pattern, problem } = isRegex ? convertRegex(entry, isAllowed) : convertDomain(entry, type)
  const rule = pattern && `${isAllowed ? '@@' : ''}${pattern}`
  if (!row.flag('enabled', true)) return rule && createRuleTest()(rule) ? `# ${rule}` : undefined
  if (rule !== undefined && !conversion.acceptsRule(place, rule, entry)) return undefined
  if (problem !== undefined) conversion.omit(place, problem, entry)
  if (rule !== undefined && isRegex && rankOf(rule) === ranks.block) conversion.weakRules.add(rule)
  return rule
}

/** An allowed name also escapes a rule with a reply. Our rewrites need an exception of their own. */
export function withExceptions(rules: readonly string[]): string[] {
  if (!rules.some(rule => rankOf(rule) === ranks.rewrite)) return [...rules]
  const nameOf = (rule: string): string | undefined => /^(?:@@)?\|+([^^]+)/.exec(rule)?.[1]
  const rewritten = rules.flatMap(rule => (rankOf(rule) === ranks.rewrite ? `.${nameOf(rule)}` : []))
  const exceptions = rules.filter(rule => {
    const name = `.${nameOf(rule)}`
    return (
      rankOf(rule) === ranks.allow && rewritten.some(other => name.endsWith(other) || other.endsWith(name))
    )
  })
  return [...rules, ...exceptions.map(rule => `${rule}$dnsrewrite`)]
}

interface Result {
  readonly pattern?: string
  readonly problem?: Problem
}

function convertDomain(entry: string, type: number | undefined): Result {
  const name = hostNameIn(entry)
  const isKnown = type === domainTypes.allow || type === domainTypes.deny
  if (name === undefined || name.includes('*') || !isKnown) return { problem: invalidEntry }
  return { pattern: type === domainTypes.allow ? `|${name}^` : name }
}

function convertRegex(entry: string, isAllowed: boolean): Result {
  const [given = '', ...options] = entry.replace(/\(\?#[^)]*\)/g, '').split(';')
  if (options.some(option => option.startsWith('querytype='))) return { problem: byType }
  if (options.includes('invert')) return { problem: inverted }
  const replies = options.flatMap(option => /^reply=(.+)/.exec(option)?.[1]?.toLowerCase() ?? [])
  if (replies.length < options.filter(Boolean).length || /\{[^}]*[~#+-][^}]*\}/.test(given))
    return { problem: otherSyntax }
  // Pi-hole's engine takes a leading asterisk for nothing, and \< and \> for the ends of a word.
  const expression = given.replace(/^\*+(?=.)/, '').replace(/\\[<>]/g, '\\b')
  const [, start, escaped] = /^(\(\\\.\|\^\)|\(\^\|\\\.\)|\^)((?:[\w-]|\\[.-])+)\$$/.exec(expression) ?? []
  const name = escaped && hostNameIn(escaped.replaceAll('\\', ''))
  const pattern = name ? `${start === '^' ? '|' : '||'}${name}^` : expressionRule(expression)
  const [reply = '', ...more] = replies
  if (replies.length === 0 || isAllowed) return { pattern }
  const rewrite = isIpAddress(reply) ? reply : replyCodes.get(reply)
  if (!name || rewrite === undefined || more.length > 0) return { pattern, problem: otherReply }
  return { pattern: `${pattern}$dnsrewrite=${rewrite}` }
}
