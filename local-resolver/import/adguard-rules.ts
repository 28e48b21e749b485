// Converts the rules and rewrites of AdGuard Home (github.com/AdguardTeam/AdGuardHome/wiki/Hosts-Blocklists).

import { isIpAddress } from '../../base/ip-address.ts'
import type { Conversion } from './conversion.ts'
import { invalidEntry, type Problem } from './omissions.ts'
import { expressionRule, hostNameIn } from './resolver-syntax.ts'
import { rankOf, ranks } from './rule-order.ts'
import type { Section } from './section.ts'

/** The values of `$client` or `$ctag`. */
interface Selection {
  readonly only: readonly string[]
  readonly except: readonly string[]
}

export interface AdguardRule {
  readonly place: string
  readonly original: string
  /** Our form, without the selections. */
  readonly text: string
  readonly clients: Selection
  readonly tags: Selection
}

const byType: Problem = {
  what: 'A rule cannot be limited to some record types.',
  hint: 'If it should apply to all types, add it without $dnstype.',
}
const byAddress: Problem = {
  what: 'The resolver does not block answers by their address.',
  hint: 'Block the names instead, or the address in your firewall.',
}
const withSpace: Problem = {
  what: 'The rule has a space or a tab in its name, so it had no effect in AdGuard Home either.',
  hint: 'If you want it to apply, add it without that character.',
}
const otherRewrite: Problem = {
  what: 'A rule can only rewrite a domain to an address, an alias or an error code.',
  hint: 'Add other records to `localRecords`.',
}
const importantExpression: Problem = {
  what: 'An expression cannot be $important. It is carried over without this option.',
  hint: 'It still wins against all lists. Check whether one of your other rules now overrides it.',
}
const oneFamily: Problem = {
  what: 'A rewrite cannot leave one address type to the public DNS.',
  hint: 'Add the missing address to `localRecords`.',
}

const dnsOption = /^(important|badfilter|(client|ctag|denyallow|dnstype)=.*|dnsrewrite(=.*)?)$/
/** Comments, titles, and rules for the elements of a page. */
const noRule = /^[!#]|^\[.*\]$|#@?[$%?]{0,2}#|\$@?\$/

export function readRules(place: string, lines: readonly string[], conversion: Conversion): AdguardRule[] {
  return lines.flatMap(original => {
    const line = original.replace(/\s+#.*/, '')
    if (noRule.test(line)) return []
    const [address = '', ...names] = line.split(/\s+/)
    const isHostsLine = names.length > 0 && isIpAddress(address)
    if (isHostsLine && !/^([0.:]+|127\.0\.0\.1|::1)$/.test(address)) {
      for (const name of names) conversion.addAddress(place, name, address)
      return []
    }
    return (isHostsLine ? names : [line]).flatMap(text => readRule(place, text, original, conversion) ?? [])
  })
}

function readRule(
  place: string,
  line: string,
  original: string,
  conversion: Conversion,
): AdguardRule | undefined {
  const omit = (problem: Problem): undefined => void conversion.omit(place, problem, original)
  const exception = line.startsWith('@@') ? '@@' : ''
  const body = line.slice(exception.length)
  const optionsAt = /^\/.+\/$/.test(body) ? -1 : body.lastIndexOf('$')
  const pattern = optionsAt < 0 ? body : body.slice(0, optionsAt)
  const given = optionsAt < 0 ? [] : body.slice(optionsAt + 1).split(/(?<!\\),/)
  const options = given.map(option => option.trim()).filter(option => option !== '')
  // AdGuard Home also ignores rules with the options of browsers.
  if (!options.every(option => dnsOption.test(option))) return undefined
  if (options.some(option => option.startsWith('dnstype='))) return omit(byType)
  if (isIpAddress(pattern.replace(/^\|+|[\^|]+$/g, ''))) return omit(byAddress)
  const isExpression = /^\/.+\/$/.test(pattern)
  if (!isExpression && /[ \t]/.test(pattern)) return omit(withSpace)
  if (options.some(option => /^dnsrewrite=\w+;(?!A;|AAAA;|CNAME;|;)/.test(option))) return omit(otherRewrite)
  const kept = options.filter(one => !/^(client|ctag)=/.test(one) && !(isExpression && one === 'important'))
  const isDomain = !line.endsWith('.') && hostNameIn(line)?.includes('*') === false
  // `$badfilter` must name a rule as its list spells it.
  const isVerbatim = isDomain || options.includes('badfilter')
  const own = isExpression ? expressionRule(pattern.slice(1, -1)) : anchored(pattern)
  const text = exception + (isVerbatim ? pattern : own) + (kept.length > 0 ? `$${kept}` : '')
  if (!conversion.acceptsRule(place, text, original)) return undefined
  if (isExpression && options.includes('important')) omit(importantExpression)
  if (rankOf(text) === ranks.block && !options.includes('important')) conversion.weakRules.add(text)
  return {
    place,
    original,
    text,
    clients: selectionIn(options, 'client='),
    tags: selectionIn(options, 'ctag='),
  }
}

/** A pattern of AdGuard matches a part of a name unless it is anchored. Ours always match a whole name. */
function anchored(pattern: string): string {
  const [, start, middle = '', end] = /^(\|\||\|?(?:https?)?:\/\/|\||)(.*?)(\^\|?|\||)$/s.exec(pattern)!
  const name = `${start === '' ? '*' : ''}${middle}${end === '' ? '*' : ''}`.replace(/\*+/g, '*')
  return `${start === '||' ? '||' : '|'}${name.replace(/^\*?\./, `${onlyBelow}.`)}^`
}

/** Our `*.example.org` includes example.org, and AdGuard's does not. */
const onlyBelow = '**'

function selectionIn(options: readonly string[], key: string): Selection {
  const values = options.flatMap(option =>
    option.startsWith(key) ? option.slice(key.length).split(/(?<!\\)\|/) : [],
  )
  const unquoted = (value: string): string => value.replace(/^(['"])(.*)\1$/, '$2').replace(/\\(.)/g, '$1')
  return {
    only: values.filter(value => !value.startsWith('~')).map(unquoted),
    except: values.filter(value => value.startsWith('~')).map(value => unquoted(value.slice(1))),
  }
}

/** Rewrites become local records. A wildcard with exceptions needs rules, which are returned. */
export function convertRewrites(filtering: Section, conversion: Conversion): string[] {
  const place = filtering.placeOf('rewrites')
  const areEnabled = filtering.flag('rewrites_enabled', true)
  const rules: string[] = []
  const rewrites = filtering.sections('rewrites').flatMap(entry => {
    const domain = entry.text('domain')
    const answer = entry.text('answer')
    const name = hostNameIn(domain)
    const target = isIpAddress(answer) || /^(A|AAAA)$/.test(answer) ? answer : hostNameIn(answer)
    const isEnabled = entry.flag('enabled', true) && areEnabled
    if (name === undefined || target === undefined)
      conversion.omit(place, invalidEntry, `${domain} ${answer}`)
    else if (isEnabled) return { name, target }
    else rules.push(`# |${name}^$dnsrewrite=${target}`)
    return []
  })
  const isException = ({ name, target }: (typeof rewrites)[number]): boolean =>
    name === target || /^A+$/.test(target)
  const answered = rewrites.filter(one => !isException(one))
  const exceptions = rewrites.filter(isException).filter(({ name, target }) => {
    const hasAnswer = answered.some(other => other.name === name)
    if (hasAnswer && name !== target) conversion.omit(place, oneFamily, `${name} ${target}`)
    return !hasAnswer
  })
  const patternOf = (name: string): string => `|${name.replace('*', onlyBelow)}^`
  for (const { name, target } of answered) {
    const covers = (other: string): boolean => name.startsWith('*.') && other.endsWith(name.slice(1))
    const exempt = exceptions.map(one => one.name).filter(covers)
    // A rule does not apply to its own target, whereas a wildcard record would lead in a circle.
    const isCircular = covers(target) && !answered.some(other => other.name === target)
    if (exempt.length > 0 || isCircular) {
      const own = [patternOf(name), ...exempt.map(other => `@@${patternOf(other)}`)]
      const texts = own.map(pattern => `${pattern}$dnsrewrite=${target}`)
      if (conversion.acceptsRule(place, texts[0]!, `${name} ${target}`)) rules.push(...texts)
    } else if (isIpAddress(target)) conversion.addAddress(place, name, target)
    else conversion.addRecord(place, name, 'CNAME', target)
  }
  return rules
}
