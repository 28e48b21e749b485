// Reads hosts files and block lists. Block lists come as hosts files, as plain lists of domains, or in the formats of
// ad blockers, dnscrypt-proxy, dnsmasq, unbound and response policy zones:
//   0.0.0.0 ads.example         this name
//   ads.example, =ads.example   this name
//   *.ads.example, .ads.example this name and those below; also ||ads.example^
//   ad*.example                 names of this form; with || also those below
//   |ads.example^               this name
//   @@||ok.example^             an exception
//   ||ads.example^$badfilter    no rule ||ads.example^ counts, in this list or another
//   *$denyallow=com|net         all names outside these domains
//   ||a.example^$dnsrewrite=…   another answer (`rewrite-rules.ts`)
//   /^ads?[0-9]*\./             names that match; Pi-hole writes it without the slashes
//   address=/ads.example/       this name and those below; also local=/ads.example/
//   local-zone: "ads.example." always_nxdomain
//   ads.example CNAME .         this name (`policy-zone.ts`)

import { isFault } from '../../base/fault.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { Work } from '../../base/work-in-steps.ts'
import {
  foldCase,
  labelBytesMax,
  labelsOf,
  type Name,
  nameBytesMax,
  parseName,
} from '../../resolver/wire/name.ts'
import { type BlockedNames, ruleKey } from './blocked-names.ts'
import { includesAny, type ListText, linesOf } from './list-lines.ts'
import { blockingAddress, type Policy, PolicyZone } from './policy-zone.ts'
import { leadsElsewhere, parseRewrite, type Rewrite } from './rewrite-rules.ts'

/** A line takes some microseconds. */
const linesPerStep = 100

/** A line beyond a limit is ignored and reported, because the rest of somebody else's list should still apply. */
export const listLimits = {
  fileBytesMax: 256 * 1024 * 1024,
  /** Some lists put a hundred names on a line. */
  lineCharactersMax: 8192,
  /** The largest block lists have about two million names, and those of new domains several times as many. */
  namesMax: 10_000_000,
  /** Total for all lists, which is about 500 MB of memory. A list beyond it is refused as a whole. */
  totalNamesMax: 20_000_000,
  /** Wildcard rules, all of which are tested for each query. Lists have up to a few hundred. */
  patternsMax: 10_000,
  expressionCharactersMax: 1000,
  addressesPerNameMax: 1000,
} as const

export interface ListCounts {
  readonly names: number
  /** Number of lines that are ignored in whole or in part, such as rules for page elements. */
  readonly ignored: number
  readonly firstIgnored: { readonly line: number; readonly text: string } | undefined
  /** The first ignored line that is not even the beginning of a rule, or exceeds a limit. */
  readonly firstInvalid?: ListCounts['firstIgnored']
  /** The first ignored line that exceeds one of `listLimits`. */
  readonly firstOverLimit?: { readonly line: number; readonly what: string }
}

/** A line results in its number of names, in undefined if it is not understood, or in the limit that it exceeds. */
type LineResult = number | undefined | { readonly overLimit: string } | PartlyRead

/** A rule that has no name, or a word that is none. */
interface PartlyRead {
  readonly names: number
}

/** The names that one line blocks or allows. */
interface Rule {
  readonly names: readonly string[]
  readonly isBelow?: boolean
  readonly isAllowed?: boolean
  /** Only an important exception wins against an important block. */
  readonly isImportant?: boolean
  /** Whether the line disables the rule. */
  readonly isCancelled?: boolean
  /** Whether it comes from a response policy zone. */
  readonly isPolicy?: boolean
  readonly exceptions?: readonly Name[] | undefined
  readonly rewrite?: Rewrite | 'all' | undefined
}

/** Reads a hosts file: its addresses are answered, and 0.0.0.0 blocks a name. */
export function readHosts(text: ListText, rules: BlockedNames): Work<ListCounts> {
  return readLines(text, (line, number) => {
    const [address = '', ...names] = line.replace(/#.*/, '').split(/\s+/)
    if (names.length === 0) return (parseIpv4(address) ?? parseIpv6(address)) && { names: 0 }
    if (unspecified.test(address)) return applyRule({ names: names.filter(isNoHostName) }, number, rules)
    return addHost(address, names, rules)
  })
}

export interface BlockListOptions {
  readonly isAllowList?: boolean
  /** Lines with other addresses than 0.0.0.0 are answered as in a hosts file. */
  readonly hasAddresses?: boolean
}

/** Reads a block list in any of the formats above. */
export function readBlockList(
  text: ListText,
  rules: BlockedNames,
  { isAllowList = false, hasAddresses = true }: BlockListOptions = {},
): Work<ListCounts> {
  const isForBrowsers = includesAny(text, ['$third-party', '$script'])
  const zone = new PolicyZone()
  return readLines(text, (line, number, whole) => {
    if (!zone.isInEntry && applyCommonRule(line, isAllowList, number, rules)) return 1
    const policies = zone.read(line, !whole.startsWith(line))
    if (policies !== undefined) return applyPolicies(policies, isAllowList, number, rules)
    const rule = ruleIn(line)
    const rewrite = rule?.isAllowed || rule?.isCancelled ? undefined : rule?.rewrite
    if (typeof rewrite === 'object' && (isAllowList || (!hasAddresses && leadsElsewhere(rewrite))))
      return undefined
    if (rule !== undefined)
      return applyRule(isAllowList && !rule.isCancelled ? { ...rule, isAllowed: true } : rule, number, rules)
    const isCancelled = line.endsWith('/$badfilter')
    const text = expressionIn(line.replace(/^@@|(?<=\/)\$badfilter$/g, ''), isForBrowsers)
    if (text !== undefined) {
      if (text.length > listLimits.expressionCharactersMax) return undefined
      const expression = {
        text,
        isAllowed: (isAllowList && !isCancelled) || line.startsWith('@@'),
        line: number,
      }
      if (isCancelled) rules.cancelled.add(ruleKey(expression))
      else if (rules.matcher?.add(text)) rules.expressions.push(expression)
      else return undefined
      return 1
    }
    const [address = '', ...names] = line.split(/\s+/)
    return hasAddresses && !isAllowList ? addHost(address, names.filter(isNoHostName), rules) : undefined
  })
}

function applyPolicies(
  policies: readonly Policy[],
  isAllowList: boolean,
  line: number,
  rules: BlockedNames,
): LineResult {
  let names = 0
  for (const policy of policies) {
    if (policy === 'unsupported') continue
    if (policy === 'invalid') return undefined
    const isAllowed = isAllowList || policy.isAllowed
    const result = applyRule({ names: [policy.name], isAllowed, isPolicy: true }, line, rules)
    if (typeof result !== 'number') return result
    names += result
  }
  return names < policies.length ? { names } : names
}

/** A name in lower case: alone, behind a blocking address, or as `||name^`. */
const commonRule = /^(?:(?:0\.0\.0\.0 |127\.0\.0\.1 )?([a-z\d_.-]+[a-z])|\|\|([a-z\d_.-]+[a-z])\^)$/

/** Takes a shortcut for nearly all lines of a large list. Returns false for the others, which take the usual way. */
function applyCommonRule(line: string, isAllowed: boolean, number: number, rules: BlockedNames): boolean {
  const match = commonRule.exec(line)
  const text = match?.[1] ?? match?.[2]
  if (text === undefined || text.length >= nameBytesMax || !isNoHostName(text)) return false
  let name = ''
  for (const label of text.split('.')) {
    if (label.length === 0 || label.length > labelBytesMax) return false
    name += String.fromCharCode(label.length) + label
  }
  const exact = isAllowed ? 'allowed' : 'blocked'
  const below = isAllowed ? 'allowedBelow' : 'blockedBelow'
  return rules.names.add(name as Name, line.startsWith('||') ? below : exact, number)
}

/** Lists for browsers have rules such as `/ads/` for paths, which as expressions would block many good names. */
function expressionIn(line: string, isForBrowsers: boolean): string | undefined {
  const [, slashed] = /^\/([^/\s]+)\/$/.exec(line) ?? []
  if (slashed !== undefined) return isForBrowsers && !slashed.includes('\\.') ? undefined : slashed
  const isExpression = /^[\^(]|\\\.|\$$/.test(line) && !/^\||[\s/#;&=<>"']/.test(line)
  return isExpression && !isForBrowsers ? line : undefined
}

function* readLines(
  text: ListText,
  read: (line: string, number: number, whole: string) => LineResult,
): Work<ListCounts> {
  let names = 0
  let ignored = 0
  let number = 0
  let firstIgnored: ListCounts['firstIgnored']
  let firstInvalid: ListCounts['firstIgnored']
  let firstOverLimit: ListCounts['firstOverLimit']
  for (const whole of linesOf(text)) {
    if (++number % linesPerStep === 0) yield
    const commentAt = whole.search(/(?:^|\s)[#;]|\s\/\/\s/)
    const line = (commentAt < 0 ? whole : whole.slice(0, commentAt)).trim()
    if (line === '' || line.startsWith('!')) continue
    const result = limitOf(line, names) ?? (isNoRule.test(line) ? 0 : read(line, number, whole))
    if (typeof result === 'number') {
      names += result
      continue
    }
    ignored++
    const place = { line: number, text: line.slice(0, 100) }
    firstIgnored ??= place
    if (result !== undefined && 'names' in result) {
      names += result.names
      continue
    }
    firstInvalid ??= place
    if (result !== undefined) firstOverLimit ??= { line: number, what: result.overLimit }
  }
  return {
    names,
    ignored,
    firstIgnored,
    ...(firstInvalid && { firstInvalid }),
    ...(firstOverLimit && { firstOverLimit }),
  }
}

function limitOf(line: string, names: number): LineResult {
  const { lineCharactersMax, namesMax } = listLimits
  if (line.length > lineCharactersMax)
    return { overLimit: `the line has more than ${lineCharactersMax} characters` }
  return names < namesMax ? undefined : { overLimit: `the list has more than ${namesMax} names` }
}

/** Titles of ad blockers, and the heading of a configuration of unbound. */
const isNoRule = /^(\[[\w .]*\]|server:)$/i
const unspecified = /^(0\.0\.0\.0|::0?|0:0:0:0:0:0:0:0)$/
/** Names that hosts files give the machine itself. Some lists have the line `0.0.0.0 0.0.0.0`. */
const ownName = /^(localhost(\.localdomain|[46])?|local|broadcasthost|ip6-\w+|0\.0\.0\.0)$/i
const isNoHostName = (name: string): boolean => !ownName.test(name)

function nameIn(text: string): Name | undefined {
  try {
    return text === '' ? undefined : foldCase(parseName(text))
  } catch (error) {
    if (!isFault(error, 'name/invalid')) throw error
    return undefined
  }
}

/** The valid names of a line count, whatever else it contains. */
function applyRule({ names, ...rule }: Rule, line: number, rules: BlockedNames): LineResult {
  if (rules.patterns.length >= listLimits.patternsMax && names.some(name => isPattern(name, rule)))
    return { overLimit: `the list has more than ${listLimits.patternsMax} rules with an asterisk` }
  let count = 0
  for (const text of names) if (applyTo(text, rule, line, rules)) count++
  if (count === 0 && names.length > 0) return undefined
  return count < names.length || names.some(name => typographicQuote.test(name)) ? { names: count } : count
}

/** Rules with a rare option have no table of their own, and count as patterns. */
function isPattern(
  text: string,
  { exceptions, isAllowed, isImportant, rewrite }: Omit<Rule, 'names'>,
): boolean {
  if (exceptions !== undefined || (isAllowed && (isImportant || rewrite !== undefined))) return true
  return text.includes('*', text.startsWith('*.') ? 1 : 0)
}

function applyTo(text: string, rule: Omit<Rule, 'names'>, line: number, rules: BlockedNames): boolean {
  const { isAllowed = false, isImportant = false, isCancelled, isPolicy, exceptions = [], rewrite } = rule
  const isWild = /^\*?\./.test(text)
  const plain = isWild ? text.replace(/^\*?\./, '') : text
  const isBelow = isWild || rule.isBelow === true
  if (!namePattern.test(plain)) return false
  const hasAsterisk = plain.includes('*')
  const name = hasAsterisk ? undefined : nameIn(plain)
  if (!hasAsterisk && (name === undefined || name === '' || parseIpv4(plain) !== undefined)) return false
  if (name === undefined || isPattern(text, rule)) {
    const parts = name ? [labelsOf(name).join('.')] : plain.toLowerCase().replace(/\.$/, '').split('*')
    const pattern = { parts, isBelow, isAllowed, isImportant, rewrite, exceptions, line }
    if (isCancelled) rules.cancelled.add(ruleKey(pattern))
    else rules.patterns.push(isPolicy ? { ...pattern, isPolicy } : pattern)
    return true
  }
  if (typeof rewrite === 'object') {
    const table = isBelow ? 'rewritesBelow' : 'rewrites'
    const before = rules[table].get(name) ?? []
    if (isCancelled) rules.cancelled.add(ruleKey([table, name, rewrite]))
    else if (before.length < listLimits.addressesPerNameMax)
      rules[table].set(name, [...before, { rewrite, line }])
    else return false
    return true
  }
  const usual = isAllowed ? 'allowed' : isImportant ? 'blockedAlways' : 'blocked'
  const effect = !isPolicy ? usual : isAllowed ? 'allowedByZone' : 'blockedByZone'
  const kind = isBelow ? (`${effect}Below` as const) : effect
  if (!isCancelled) return rules.names.add(name, kind, line)
  rules.cancelled.add(ruleKey([kind, name]))
  return true
}

/** Letters of all scripts are allowed, as in `asciiName`. */
const namePattern = /^[\w*.\-\u0080-\uffff]+$/

const typographicQuote = /[«»\u2018-\u201f]/

export const isHostName = (text: string): boolean => namePattern.test(text) && parseIpv4(text) === undefined

function addHost(address: string, names: readonly string[], rules: BlockedNames): LineResult {
  // An address of one interface, such as fe80::1%lo0 on macOS, cannot be answered.
  if (/^[\da-f:]+%\w+$/i.test(address)) return names.some(isNoHostName) ? { names: 0 } : 0
  const octets = parseIpv4(address) ?? parseIpv6(address)
  if (octets === undefined) return undefined
  let count = 0
  for (const text of names) {
    const name = isHostName(text) ? nameIn(text) : undefined
    if (name === undefined || name === '') continue
    const known = rules.hosts.get(name)
    if (known === undefined) rules.hosts.set(name, [octets])
    else if (known.length < listLimits.addressesPerNameMax) known.push(octets)
    else return { overLimit: `a name has more than ${listLimits.addressesPerNameMax} addresses` }
    count++
  }
  return count < names.length ? { names: count } : count
}

/** Returns undefined for a line in none of the formats. */
function ruleIn(line: string): Rule | undefined {
  const words = line.split(/\s+/)
  if (words.length > 1 && blockingAddress.test(words[0]!))
    return { names: words.slice(1).filter(isNoHostName) }
  if (words.length === 1 && /^=?[\w*.\-\u0080-\uffff]+$/.test(line)) return { names: [line.replace('=', '')] }
  if (/^(@@|\||:\/\/)|[$,](badfilter|denyallow=|dnsrewrite=)/.test(line)) return adblockRule(line)
  return dnsmasqRule(line) ?? unboundRule(line)
}

/** `||name^`, perhaps with options. */
const adblockPattern = /^(\|\||\|(?:https?:\/\/)?|:\/\/|)([^\s/^$|]+)\^?\|?(?:\$(\S+))?$/
/** A resolver cannot tell which page asks, so `$third-party` would block the site of a service too. */
const wideOptions = /^(important|all|doc|document|badfilter|denyallow=.+|dnsrewrite(=.+)?)$/
/** Page to which AdGuard's lists redirect pop-ups. */
const blockPage = 'ad-block.dns.adguard.com'

function adblockRule(line: string): Rule | undefined {
  const isAllowed = line.startsWith('@@')
  const [, start, name = '', options = ''] = adblockPattern.exec(isAllowed ? line.slice(2) : line) ?? []
  const given = options.split(',').filter(option => option !== '')
  if (name === '' || !given.every(option => wideOptions.test(option))) return undefined
  const valueIn = (key: string) => given.find(option => option.startsWith(`${key}=`))?.slice(key.length + 1)
  const isImportant = given.includes('important')
  const isCancelled = given.includes('badfilter')
  const rule = { names: [name], isBelow: start === '||', isAllowed, isImportant, isCancelled }
  const domains = valueIn('denyallow')?.split('|')
  // An exception that matches nothing would let the rule block more than its author wants.
  const exceptions = domains?.map(text =>
    namePattern.test(text) && !text.includes('*') ? nameIn(text) : undefined,
  )
  if (exceptions !== undefined && !exceptions.every(one => one !== undefined)) return undefined
  if (given.includes('dnsrewrite')) return isAllowed ? { ...rule, exceptions, rewrite: 'all' } : undefined
  const value = valueIn('dnsrewrite')
  if (value === undefined || value === blockPage) return { ...rule, exceptions }
  const rewrite = parseRewrite(value)
  return rewrite && { ...rule, exceptions, rewrite }
}

/** Does not treat forwarding to a server as blocking. `server=/name/#` queries the default servers. */
function dnsmasqRule(line: string): Rule | undefined {
  const [, option, names = '', target = ''] =
    /^(address|local|server)=\/([^\s/].*)\/([^\s/]*)$/.exec(line) ?? []
  if (option === undefined) return undefined
  const rule = { names: names.split('/'), isBelow: true }
  if (option !== 'address')
    return target === '' ? rule : target === '#' ? { ...rule, isAllowed: true } : undefined
  return target === '' || target === '#' || blockingAddress.test(target) ? rule : undefined
}

const zoneTypes = /^(always_(nxdomain|null|nodata|refuse|deny)|refuse|static|deny|redirect)$/
const openZoneTypes = /^(always_)?transparent$/

function unboundRule(line: string): Rule | undefined {
  const [, zone, type = ''] = /^local-zone:\s*"?([^"\s]+)"?\s+"?(\w+)"?$/.exec(line) ?? []
  if (zone !== undefined) {
    if (openZoneTypes.test(type)) return { names: [zone], isBelow: true, isAllowed: true }
    return zoneTypes.test(type) ? { names: [zone], isBelow: true } : undefined
  }
  const data = /^local-data:\s*["']([^\s"']+)\s+(?:\d+\s+)?(?:IN\s+)?(?:A|AAAA)\s+([^\s"']+)["']$/i.exec(line)
  return data !== null && blockingAddress.test(data[2]!) ? { names: [data[1]!] } : undefined
}
