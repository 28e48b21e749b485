// Compares two sets of rules, and names the protection that the second one lacks. Unclear cases count as lost.

import { addressText, isInNetworks, parseIpNetwork } from '../../base/ip-address.ts'
import {
  isProtective,
  keepsOut,
  type RuleConditions,
  type SiteRule,
  skipsAction,
} from '../../edge/rules/site-rule.ts'
import { type Pattern, parsePattern } from '../../edge/sites/path-pattern.ts'
import { type AccessRule, parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { ruleSummary } from './describe-rule.ts'

export interface Protection {
  readonly rules: readonly SiteRule[]
  readonly httpsOnly: boolean
}

/** Reads a `_proxy.json`. An invalid one closes the site. */
export function protectionOfFile(text = '{}'): Protection {
  const { settings } = parseProxyFile(text)
  if (settings === undefined) return { rules: [{ action: 'block' }], httpsOnly: false }
  return {
    rules: settings.access.flatMap(rule => [...siteRulesOf(rule)]),
    httpsOnly: settings.httpsOnly === true,
  }
}

function* siteRulesOf({
  path,
  except,
  methods,
  allow,
  deny,
  rate,
  passwordSecret,
}: AccessRule): Generator<SiteRule> {
  const when = { paths: path, methods }
  const unless = { paths: except }
  const { addresses, countries } = visitorsOf(deny)
  if (addresses.length > 0) yield { action: 'block', when: { ...when, addresses }, unless }
  if (countries.length > 0) yield { action: 'block', when: { ...when, countries }, unless }
  if (allow) yield { action: 'block', when, unless: { ...unless, ...visitorsOf(allow) } }
  if (rate) yield { action: 'limit', ...rate, when, unless }
  if (passwordSecret) yield { action: 'password', secret: passwordSecret, when, unless }
}

function visitorsOf(list: AccessRule['allow'] = []) {
  return {
    addresses: list.flatMap(one => (typeof one === 'string' ? [] : `${addressText(one.octets)}/${one.bits}`)),
    countries: list.filter(one => typeof one === 'string'),
  }
}

/** Returns one line for each rule of `before` that `after` drops or relaxes. */
export function lostProtection(before: Protection, after: Protection): string[] {
  const isIn = ({ rules }: Protection, rule: SiteRule): boolean =>
    rules.some(other => isAsStrong(other, rule) && appliesToAllOf(other, rule))
  const newExemptions = after.rules.filter(one => one.action === 'allow' && !isIn(before, one))
  const isKept = (rule: SiteRule): boolean =>
    !newExemptions.some(exemption => skipsAction(exemption, rule.action)) &&
    (rule.when?.paths ?? ['/*']).every(path =>
      isIn(after, { ...rule, when: { ...rule.when, paths: [path] } }),
    )
  const lost = before.rules.filter(rule => isProtective(rule) && !isKept(rule)).map(ruleSummary)
  return before.httpsOnly && !after.httpsOnly ? [...lost, 'redirect to HTTPS (httpsOnly)'] : lost
}

function isAsStrong(rule: SiteRule, other: SiteRule): boolean {
  const endOf = ({ expiresAt = Number.POSITIVE_INFINITY }: SiteRule): number => expiresAt
  if (endOf(rule) < endOf(other)) return false
  switch (rule.action) {
    case 'block':
      return isProtective(other)
    case 'limit':
      return (
        other.action === 'limit' &&
        `${rule.statuses}` === `${other.statuses}` &&
        (rule.banS ?? 0) >= (other.banS ?? 0) &&
        rule.count <= other.count &&
        rule.count * other.periodS <= other.count * rule.periodS
      )
    case 'password':
      return other.action === 'password' && rule.secret === other.secret
    case 'auth':
      return other.action === 'auth' && rule.url === other.url
    case 'allow':
      return other.action === 'allow' && `${rule.skips}` === `${other.skips}`
    case 'maintenance':
    case 'redirect':
      return false
  }
}

type Field = keyof RuleConditions

/** Whether `rule` applies to every request that `other` applies to. */
export function appliesToAllOf(rule: SiteRule, other: SiteRule): boolean {
  const fieldsOf = (all: RuleConditions = {}) => (Object.keys(all) as Field[]).filter(field => all[field])
  const paths = rule.unless?.paths?.filter(one => !other.when?.paths?.every(path => areApart(one, path)))
  return (
    fieldsOf(rule.when).every(
      field => other.when?.[field] && includes(field, reachOf(rule), reachOf(other)),
    ) && fieldsOf(rule.unless).every(field => includes(field, other.unless, { ...rule.unless, paths }))
  )
}

/** Spells out that a rule which keeps visitors out covers everything below its paths. */
function reachOf(rule: SiteRule): RuleConditions | undefined {
  if (!keepsOut(rule)) return rule.when
  const paths = rule.when?.paths?.map(path => (path.includes('*') ? path : path.replace(/\/*$/, '/*')))
  return { ...rule.when, paths }
}

/** Whether no page matches both patterns. A page has the same rules with and without `.html`. */
function areApart(one: string, other: string): boolean {
  const literalsOf = (path: string) =>
    ((parsePattern(path) as Partial<Pattern>).before ?? []).map(
      ({ kind, text }) =>
        kind === 'literal' &&
        text
          .normalize('NFC')
          .toLowerCase()
          .replace(/(\.html)+$/, ''),
    )
  const others = literalsOf(other)
  return literalsOf(one).some((text, i) => text && others[i] && text !== others[i])
}

function includes(field: Field, wide: RuleConditions = {}, narrow: RuleConditions = {}): boolean {
  const textsOf = (all: RuleConditions): string[] =>
    (all[field] ?? []).map(one => (typeof one === 'string' ? one.toLowerCase() : JSON.stringify(one)))
  const wider = textsOf(wide)
  const rest = [...new Set(textsOf(narrow)).difference(new Set(wider))]
  if (field === 'paths') return rest.every(path => wider.some(one => coversPath(one, path)))
  if (field !== 'addresses') return rest.length === 0
  const networks = wider.map(text => parseIpNetwork(text)!)
  return rest.every(text => {
    const { octets, bits } = parseIpNetwork(text)!
    return isInNetworks(
      addressText(octets),
      networks.filter(network => network.bits <= bits),
    )
  })
}

function coversPath(wide: string, narrow: string): boolean {
  if (wide.endsWith('*')) return `${narrow}/`.startsWith(wide.slice(0, -1))
  return wide.replace(/\/$/, '') === narrow.replace(/\/$/, '')
}
