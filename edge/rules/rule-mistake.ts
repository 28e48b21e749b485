// Finds conditions with which a valid rule would match none of the requests that it is meant for. Only new rules are
// refused for them: edges go on applying the rules that they have.

import { parseIpNetwork } from '../../base/ip-address.ts'
import { pathMistake } from '../sites/path-mistake.ts'
import { type Pattern, parsePattern } from '../sites/path-pattern.ts'
import { addressSetOf, unionOf } from './address-set.ts'
import { type NamedValue, valueTest } from './query-matcher.ts'
import { hasMethod } from './rule-matcher.ts'
import { RulePaths, readingsOf } from './rule-paths.ts'
import { type Condition, hasHost, type RuleConditions, type SiteRule } from './site-rule.ts'

/** `text` is the value that is wrong. */
export function ruleMistake({
  when = {},
  unless = {},
}: Pick<SiteRule, 'when' | 'unless'>): { text: string; what: string } | undefined {
  const about = (kind: string, text: string, what: string) => ({
    text,
    what: `the ${kind} ${JSON.stringify(text)} ${what}`,
  })
  for (const { paths = [], methods = [], agents = [], queries = [] } of [when, unless]) {
    for (const path of paths) {
      const what = pathMistake(path)
      if (what) return about('path', path, `${what}, so it would not match`)
    }
    const method = methods.find(name => name === 'ALL' || name === 'ANY')
    if (method) return about('method', method, 'does not exist: name no method to match all')
    const agent = agents.find(text => /^[\s'"*^]|[\s'"*$]$|\w\|\w/.test(text))
    if (agent) return about('user agent', agent, 'would be compared as it is: give a plain part of the name')
    const query = queries.find(({ name }) => /^[\s/]|\s$|\?/.test(name))
    if (query) return about('parameter', query.name, 'has a space or a path in its name')
  }
  const [name] = Object.entries(exemptConditions(when, unless)).find(([, isExempt]) => isExempt) ?? []
  if (name === undefined) return undefined
  const [first = '/*'] = when[name as Condition] ?? []
  return {
    text: typeof first === 'string' ? first : first.name,
    what: `the exceptions cover all ${name} of the rule, so it would never apply`,
  }
}

/** Methods of HTTP, WebDAV, CalDAV and caches. */
const commonMethods = [
  'GET HEAD POST PUT PATCH DELETE OPTIONS TRACE CONNECT QUERY',
  'PROPFIND PROPPATCH MKCOL COPY MOVE LOCK UNLOCK REPORT SEARCH ACL MKCALENDAR PURGE',
].flatMap(words => words.split(' '))

/** Edges accept any word as a method, so an unknown one may be meant. */
export function methodWarnings(methods: readonly string[] = []): string[] {
  return methods
    .filter(method => !commonMethods.includes(method))
    .map(method => `${method} is not a common HTTP method: check its spelling`)
}

/** Tells for each condition whether its exceptions cover all its values. */
function exemptConditions(when: RuleConditions, unless: RuleConditions): Record<Condition, boolean> {
  const all = <T>(values: readonly T[] | undefined, others: readonly T[] = [], covers: Covers<T>) =>
    values?.every(value => others.some(other => covers(other, value))) === true
  return {
    paths: unless.paths !== undefined && coversPaths(unless.paths, when.paths),
    addresses: unless.addresses !== undefined && coversAddresses(unless.addresses, when.addresses),
    methods: all(when.methods, unless.methods, (other, method) => hasMethod([other], method)),
    hosts: all(when.hosts, unless.hosts, (other, host) => hasHost([other], host)),
    countries: all(when.countries, unless.countries, (other, country) => other === country),
    agents: all(when.agents, unless.agents, (other, part) =>
      part.toLowerCase().includes(other.toLowerCase()),
    ),
    queries: all(
      when.queries,
      unless.queries,
      (other, one) => other.name === one.name && coversValue(other, one),
    ),
    headers: all(
      when.headers,
      unless.headers,
      (other, one) => other.name.toLowerCase() === one.name.toLowerCase() && coversValue(other, one),
    ),
  }
}

type Covers<T> = (exception: T, value: T) => boolean

const coversValue: Covers<NamedValue> = (exception, { value = '*' }) =>
  valueTest(exception.value ?? '*')(value)

function coversAddresses(
  exceptions: readonly string[],
  addresses: readonly string[] = ['0.0.0.0/0', '::/0'],
): boolean {
  const setOf = (networks: readonly string[]) => addressSetOf(networks.map(one => parseIpNetwork(one)!))
  const exempt = setOf(exceptions)
  const both = unionOf([exempt, setOf(addresses)])
  return both.ipv6 === exempt.ipv6 && both.ipv4.join() === exempt.ipv4.join()
}

/** No pattern spells this text, so only a wildcard matches it. */
const anyText = '\0'

/** Tries each pattern with no text, one segment and many segments in the place of its star. */
function coversPaths(exceptions: readonly string[], paths: readonly string[] = ['/*']): boolean {
  const rule = new RulePaths(paths, exceptions)
  const depth = Math.max(1, ...exceptions.map(path => path.split('/').length))
  const filled = (parts: Pattern['before']) =>
    parts.map(({ kind, text, prefix, suffix }) => (kind === 'name' ? prefix + anyText + suffix : text))
  return paths.every(path => {
    const { before, star, after } = parsePattern(path) as Pattern
    return [0, 1, depth].every(count => {
      const middle = star ? star.prefix + Array(count).fill(anyText).join('/') + star.suffix : ''
      return !rule.coversAny(readingsOf([...filled(before), ...middle.split('/'), ...filled(after)]))
    })
  })
}
