// The form of a site's rule: its actions, its conditions and their limits.

import * as v from 'valibot'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { about, type Infer, wholeNumber } from '../../base/schema.ts'

export const ruleLimits = {
  /** Rules in force for one site. */
  rulesMax: 500,
  /** Hosts, paths, query parameters, user agents and header fields in all rules of a site. */
  patternsMax: 2000,
  /** Hosts in one list. */
  hostsMax: 50,
  /** Paths in one list. */
  pathsMax: 20,
  pathLengthMax: 500,
  /** Addresses and networks in one list. */
  addressesMax: 20_000,
  /** Size of one signed rule as JSON. */
  ruleBytesMax: 500 * 1024,
  /** Size of a site's rules and of the records of its removed ones. */
  siteBytesMax: 4 * 1024 * 1024,
  pageLengthMax: 32 * 1024,
  summaryLengthMax: 300,
  /** Time that a sign-in service gets for its test. An application may have to start first. */
  signInTestMs: 30_000,
  /** Lifetime of the cookie of a password form. */
  defaultSessionS: 7 * 86_400,
  banDaysMax: 30,
  sessionDaysMax: 365,
  /** Bans in one response of an edge. */
  listedBansMax: 1000,
} as const

/** In the order of evaluation. */
export const ruleActions = ['allow', 'block', 'maintenance', 'redirect', 'limit', 'password', 'auth'] as const
export type RuleAction = (typeof ruleActions)[number]

export interface RuleTraits {
  /** Keeps some visitors from the content. */
  readonly keepsOut: boolean
  /** Protects the site, so commands warn when the rule is removed or weakened. */
  readonly isProtective: boolean
  /** Asks visitors to sign in, which needs HTTPS. */
  readonly needsLogin: boolean
  /** Added in emergencies, so the smoke test must not delay it. */
  readonly isUrgent: boolean
  /** Skipped for requests that match an `allow` rule without `skips`. */
  readonly isSkippable: boolean
}

/** The compiler demands a row for each action. Classify actions here, not by comparing their names. */
export const ruleTraits: Readonly<Record<RuleAction, RuleTraits>> = {
  allow: { keepsOut: false, isProtective: false, needsLogin: false, isUrgent: false, isSkippable: true },
  block: { keepsOut: true, isProtective: true, needsLogin: false, isUrgent: true, isSkippable: true },
  maintenance: { keepsOut: true, isProtective: false, needsLogin: false, isUrgent: true, isSkippable: true },
  redirect: { keepsOut: false, isProtective: false, needsLogin: false, isUrgent: false, isSkippable: false },
  limit: { keepsOut: false, isProtective: true, needsLogin: false, isUrgent: false, isSkippable: true },
  password: { keepsOut: true, isProtective: true, needsLogin: true, isUrgent: false, isSkippable: true },
  auth: { keepsOut: true, isProtective: true, needsLogin: true, isUrgent: false, isSkippable: true },
}

/** A misspelt field would silently change what a rule protects. */
export const fields = <Entries extends v.ObjectEntries>(entries: Entries) =>
  v.strictObject(entries, ({ expected, input }) =>
    expected === 'never' ? 'is unknown' : input === undefined ? 'is missing' : 'must be an object',
  )
export const text = (pattern: RegExp, expected: string) =>
  v.pipe(v.string(), v.regex(pattern, `must be ${expected}`))
export const line = (lengthMax: number) =>
  v.pipe(text(/^\P{Cc}+$/u, 'one line of text'), v.maxLength(lengthMax))
const anyOf = <Item extends v.GenericSchema>(item: Item, countMax: number, description: string) =>
  about(v.optional(v.pipe(v.array(item), v.minLength(1), v.maxLength(countMax))), description)
const upTo = (max: number) => v.pipe(wholeNumber, v.minValue(1), v.maxValue(max))
export const date = upTo(8e15)
const daysMax = (days: number) =>
  v.pipe(wholeNumber, v.minValue(1), v.maxValue(days * 86_400, `must be at most ${days} days`))
const fieldName = text(/^[A-Za-z][\w-]{0,63}$/, 'the name of a header field')
const fieldText = text(/^[ -~]{1,200}$/, 'up to 200 ASCII characters')
export const network = v.pipe(
  v.string(),
  v.check(one => parseIpNetwork(one) !== undefined, 'must be an address, or a network such as 192.0.2.0/24'),
)

const conditions = fields({
  hosts: anyOf(
    text(/^(\*\.)?[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63}){0,20}$/, 'a host name in lower case'),
    ruleLimits.hostsMax,
    'Host names. `*.example.com` matches every host below example.com.',
  ),
  paths: anyOf(line(ruleLimits.pathLengthMax), ruleLimits.pathsMax, 'Path patterns, such as `/admin/*`.'),
  queries: anyOf(
    fields({ name: line(200), value: v.optional(line(200)) }),
    20,
    'Query parameters, decoded. Without `value`, any value matches. A `*` at either end of `value` matches any text.',
  ),
  methods: anyOf(text(/^[A-Z-]{1,30}$/, 'a method such as POST'), 20, 'Methods. GET includes HEAD.'),
  addresses: anyOf(network, ruleLimits.addressesMax, 'Addresses and networks.'),
  countries: anyOf(text(/^[A-Z]{2}$/, 'a country code such as DE'), 250, 'Country codes.'),
  agents: anyOf(fieldText, 200, 'Parts of User-Agent, case-insensitive.'),
  headers: anyOf(
    fields({ name: fieldName, value: v.optional(fieldText) }),
    20,
    'Header fields, with values as in `queries`.',
  ),
})

export type Condition = keyof RuleConditions

interface ConditionTraits {
  /** Flag of `inxt rule add`. With spaces for its hyphens, also the word in the signed summary. */
  readonly flag: string
  /** What the condition tells apart. `details` may stand for a page (`?do=login`) or for a visitor (a token). */
  readonly selects: 'pages' | 'visitors' | 'details'
  /** Counts towards `ruleLimits.patternsMax`. */
  readonly isPattern: boolean
  /** Makes a poor secret, so commands warn if it exempts visitors from a protection. */
  readonly isGuessable: boolean
}

/** The compiler demands a row for each condition. Signed summaries follow the order of the rows. */
export const conditionTraits = {
  hosts: { flag: 'host', selects: 'pages', isPattern: true, isGuessable: false },
  paths: { flag: 'path', selects: 'pages', isPattern: true, isGuessable: false },
  queries: { flag: 'query', selects: 'details', isPattern: true, isGuessable: true },
  methods: { flag: 'method', selects: 'pages', isPattern: false, isGuessable: false },
  addresses: { flag: 'address', selects: 'visitors', isPattern: false, isGuessable: false },
  countries: { flag: 'country', selects: 'visitors', isPattern: false, isGuessable: false },
  agents: { flag: 'user-agent', selects: 'visitors', isPattern: true, isGuessable: true },
  headers: { flag: 'header', selects: 'details', isPattern: true, isGuessable: false },
} as const satisfies Record<Condition, ConditionTraits>

export type ConditionFlag = (typeof conditionTraits)[Condition]['flag']
export const conditionNames = Object.keys(conditionTraits) as readonly Condition[]

export const selectsVisitors = (lists: Partial<Record<Condition, unknown>>): boolean =>
  conditionNames.some(name => lists[name] && conditionTraits[name].selects === 'visitors')

export const serviceUrl = text(/^[a-z]+:[!-~]{1,2000}$/, 'a URL')

const common = {
  when: about(v.optional(conditions), 'The rule applies if each of these lists has an entry that matches.'),
  unless: about(v.optional(conditions), 'The rule does not apply if any entry of these lists matches.'),
  expiresAt: about(v.optional(date), 'Expiry of the rule, in ms since the epoch.'),
  note: v.optional(line(200)),
}

export const siteRule = v.variant('action', [
  fields({
    action: v.literal('allow'),
    skips: anyOf(v.picklist(ruleActions.slice(1)), 6, 'Actions that are skipped. Default: all but redirect.'),
    ...common,
  }),
  fields({ action: v.literal('block'), ...common }),
  fields({
    action: v.literal('maintenance'),
    page: about(v.optional(v.pipe(v.string(), v.maxLength(ruleLimits.pageLengthMax))), 'HTML of the page.'),
    ...common,
  }),
  fields({
    action: v.literal('redirect'),
    to: text(/^(https?:\/\/[^/\\]|\/(?![/\\]))(?<=^[!-~]+)[!-~]{0,2000}$/, 'a URL or a path'),
    status: about(v.optional(v.picklist([301, 302, 303, 307, 308])), 'Default: 302.'),
    keepsPath: about(v.optional(v.boolean()), 'Appends the path and the query of the request to `to`.'),
    ...common,
  }),
  fields({
    action: v.literal('limit'),
    count: upTo(9_999_999),
    periodS: upTo(7 * 86_400),
    banS: about(
      v.optional(daysMax(ruleLimits.banDaysMax)),
      'Bans a client that exceeds the rate from the whole site for this time.',
    ),
    statuses: anyOf(
      text(/^[2-5](\d\d|xx)$/, 'a status such as 404, or a class such as 4xx'),
      20,
      'Counts the responses with these statuses, such as `404` or `4xx`, in place of requests. Needs `banS`.',
    ),
    ...common,
  }),
  fields({
    action: v.literal('password'),
    secret: about(
      text(/^[A-Z_][A-Z0-9_]{0,99}$/, 'the name of a secret in capitals'),
      'Name of the secret that holds the passwords.',
    ),
    form: about(
      v.optional(v.literal(true)),
      'Asks with a form and sets a cookie. Default: Basic authentication.',
    ),
    sessionS: about(
      v.optional(daysMax(ruleLimits.sessionDaysMax)),
      'Lifetime of that cookie. Default: 7 days.',
    ),
    ...common,
  }),
  fields({
    action: v.literal('auth'),
    url: about(serviceUrl, 'Service that authorizes each request.'),
    copyHeaders: anyOf(fieldName, 20, 'Fields of its response that are added to the request.'),
    servicePath: about(v.optional(line(500)), 'Paths that begin with it go to the service itself.'),
    signIn: about(v.optional(line(2000)), 'A 401 redirects here, with the URL of the page appended.'),
    ...common,
  }),
])

export type RuleConditions = Infer<typeof conditions>
export type SiteRule = Infer<typeof siteRule>

export const hasQueries = ({ when, unless }: SiteRule): boolean =>
  (when?.queries ?? unless?.queries) !== undefined

export const hasHost = (hosts: readonly string[], host: string): boolean =>
  hosts.some(one => (one[0] === '*' ? host.endsWith(one.slice(1)) : host === one))

export const keepsOut = ({ action }: Pick<SiteRule, 'action'>): boolean => ruleTraits[action].keepsOut

export const isProtective = ({ action }: SiteRule): boolean => ruleTraits[action].isProtective

/** Whether `rule` exempts the requests that it matches from rules with this action. */
export const skipsAction = (rule: SiteRule, action: RuleAction): boolean =>
  rule.action === 'allow' && (rule.skips?.includes(action) ?? ruleTraits[action].isSkippable)
