// The format of a site's `_proxy.json`: settings of its origins, cache rules and access rules.
//
// The file is JSON with comments. It is public like every file of a site, so it only names secrets. Unknown fields are
// errors, because a misspelt rule would silently protect nothing. docs/publishing/proxy.md describes each field.

import { X509Certificate } from 'node:crypto'
import * as v from 'valibot'
import { isFault, unlessFault } from '../../base/fault.ts'
import { checkText, invalidCheck, isHttp, parseCheck } from '../../base/health-checks/check-definition.ts'
import { parseIpNetwork, parseIpv4 } from '../../base/ip-address.ts'
import { explain } from '../../base/schema.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { parseQuantity } from '../../base/text/units.ts'
import { spelling } from '../proxy/origin-messages.ts'
import { parseAuthority } from '../semantics/host-and-port.ts'
import { parsePattern } from './path-pattern.ts'
import { internalOrigin, type LineError } from './redirects.ts'

export const proxyFileName = '_proxy.json'
export const proxyFileBytesMax = 64 * 1024

/** Limited because every request is matched against every path. */
const rulesMax = 100
const pathsMax = 20
const fallbacksMax = 7
const concurrencyMax = 100_000
const restartWaitSMax = 60

/** Reads a text with `read`, which returns undefined for an invalid one. */
function parsed<Value>(read: (text: string) => Value | undefined, expected: string) {
  return v.pipe(
    v.string(),
    v.rawTransform<string, Value>(({ dataset: { value }, addIssue, NEVER }) => {
      const result = read(value)
      if (result === undefined) addIssue({ message: `must be ${expected}, not ${quoted(value)}` })
      return result ?? NEVER
    }),
  )
}

const quoted = (text: string): string => JSON.stringify(text.slice(0, 60))
const matching = (pattern: RegExp, expected: string) => parsed(text => pattern.exec(text)?.[0], expected)

/** A single value stands for a list of one. */
function listOf<Item extends v.GenericSchema>(item: Item) {
  return v.pipe(
    v.unknown(),
    v.transform(value => (Array.isArray(value) ? value : [value])),
    v.array(item),
  )
}

function fields<Entries extends v.ObjectEntries>(entries: Entries) {
  const unknown = `is unknown; use ${Object.keys(entries).join(', ')}`
  return v.pipe(
    v.unknown(),
    v.check(value => !Array.isArray(value), 'must be an object, not a list'),
    v.strictObject(entries, ({ expected, input }) =>
      expected === 'never' ? unknown : input === undefined ? 'is missing' : 'must be an object',
    ),
  )
}

/** A further form, such as `1.5h`, needs a higher `siteFormat`, because an edge closes a site that has one. */
const secondsOf = (text: string): number | undefined =>
  /^\d{1,8} ?(|s|m|min|h|d)$/.test(text) ? parseQuantity(text.trim(), 's') : undefined

const seconds = v.pipe(
  v.unknown(),
  v.transform(String),
  parsed(secondsOf, 'seconds, or a time such as "30s", "5m", "2h" or "7d"'),
)

/** Returns scheme, host and port as `_redirects` has them. */
export function originNameOf(text: string): string | undefined {
  if (!/^https?:\/\//i.test(text)) return internalOrigin(text)
  const url = URL.parse(text)
  return url !== null && url.href === `${url.origin}/` ? url.origin : undefined
}

function hostOf(text: string): string | undefined {
  return unlessFault(() => parseAuthority(text)) && text
}

function certificatesOf(text: string): string | undefined {
  try {
    return new X509Certificate(text) && !text.includes('PRIVATE KEY') ? text : undefined
  } catch {
    return undefined
  }
}

const originName = parsed(originNameOf, 'a URL without a path, such as "https://origin.example.com"')
/** The wrong value is not quoted, because it may be the secret itself. */
const secretNameWith = (hint: string) =>
  v.pipe(
    v.string(),
    v.regex(
      /^[A-Z_][A-Z0-9_]{0,99}$/,
      `must be the name of a secret in capitals, not its value: the file is public${hint}`,
    ),
  )
const secretName = secretNameWith('')
const fieldName = matching(
  /^(?!(host|connection|content-length|transfer-encoding|upgrade|te|expect|keep-alive|cdn-loop)$)[a-z][\w-]{0,63}$/i,
  'the name of a header field that does not describe the connection',
)
const edgeFields =
  /^(forwarded|x-forwarded-for|via|x-inxt-.*|inxt-variant|proxy-connection|trailer|http2-settings|range|if-.*)$/
const credentialFields = /(^|-)(authorization|cookie|(api)?key|token|secret|password)(-|$)/
const plainHeaders = v.pipe(
  v.unknown(),
  v.check(value => !Array.isArray(value), 'must be an object such as {"X-Script-Name": "/shop"}'),
  v.record(
    v.pipe(
      fieldName,
      v.check(name => !edgeFields.test(spelling(name)), 'cannot be changed: the edge manages this field'),
      v.check(
        name => !credentialFields.test(spelling(name)),
        'is named like a credential, and the file is public: use secretHeaders',
      ),
    ),
    v.pipe(
      v.string(),
      v.trim(),
      v.regex(/^[ -~]{0,1000}$/, 'must be one line of up to 1000 ASCII characters'),
    ),
  ),
)
const paths = v.pipe(
  listOf(
    v.pipe(
      v.string(),
      v.rawCheck(({ dataset, addIssue }) => {
        const pattern =
          dataset.typed && (dataset.value.includes('?') ? 'has a query' : parsePattern(dataset.value))
        if (typeof pattern === 'string') addIssue({ message: pattern })
      }),
    ),
  ),
  v.minLength(1),
  v.maxLength(pathsMax),
)
const names = listOf(matching(/^(?:[^\s*=;&]{1,100}\*?|\*)$/, 'a name, which may end in "*"'))

/** Fault input/invalid. */
function originCheckOf(text: string): string {
  if (text === 'none') return text
  const check = parseCheck(text)
  if (!isHttp(check) || check.port !== undefined || check.verify !== undefined)
    throw invalidCheck(text, 'must be like http:/health: protocol, port and trust are those of the origin')
  return checkText(check)
}

const originCheck = v.pipe(
  v.string(),
  v.rawTransform<string, string>(({ dataset: { value }, addIssue, NEVER }) => {
    try {
      return originCheckOf(value)
    } catch (error) {
      if (!isFault(error)) throw error
      addIssue({ message: `is not valid: ${error.message}` })
      return NEVER
    }
  }),
)

const originFields = fields({
  host: v.optional(parsed(hostOf, '"visitor", "origin" or a host name'), 'visitor'),
  tlsName: v.optional(matching(/^[a-z0-9][a-z0-9.-]{0,252}$/i, 'a host name')),
  ca: v.optional(parsed(certificatesOf, 'certificates in PEM format, without a key')),
  http2: v.optional(v.boolean(), false),
  buffer: v.optional(v.boolean()),
  concurrency: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(concurrencyMax))),
  fallbacks: v.optional(v.pipe(listOf(originName), v.maxLength(fallbacksMax)), []),
  balance: v.optional(
    v.union([v.boolean(), v.literal('address')], 'must be true, false or "address"'),
    false,
  ),
  restartWait: v.optional(
    v.pipe(seconds, v.maxValue(restartWaitSMax, `must be ${restartWaitSMax}s or less`)),
  ),
  check: v.optional(originCheck),
  healthPath: v.optional(matching(/^\/[!"$-~]{0,500}$/, 'a path such as "/health"')),
  healthInterval: v.optional(v.pipe(seconds, v.minValue(1)), 5),
  shield: v.optional(
    v.union(
      [v.boolean(), v.custom<string>(text => typeof text === 'string' && parseIpv4(text) !== undefined)],
      'must be true, false or the IPv4 address of an edge',
    ),
    false,
  ),
  headers: v.optional(plainHeaders),
  secretHeaders: v.optional(v.record(fieldName, secretNameWith('. A public value belongs in "headers"')), {}),
  clientCertificate: v.optional(secretName),
  addressHeader: v.optional(fieldName, 'X-Real-IP'),
  /** Without it, only what no client relies on is compressed. */
  compress: v.optional(v.boolean()),
  applyHeaders: v.optional(v.boolean(), true),
})

const origin = v.pipe(
  originFields,
  v.check(
    ({ check, healthPath }) => check === undefined || healthPath === undefined,
    'has both check and healthPath: keep one of them',
  ),
  v.check(
    entry => repeatedHeader(entry) === undefined,
    ({ input }) => `sets ${repeatedHeader(input)} twice: see its headers, secretHeaders and addressHeader`,
  ),
)

function repeatedHeader(entry: v.InferOutput<typeof originFields>): string | undefined {
  const plain = Object.keys(entry.headers ?? {})
  const all = [...plain, ...Object.keys(entry.secretHeaders), entry.addressHeader].map(spelling)
  return plain.find((name, i) => all.includes(spelling(name), i + 1))
}

const cacheRule = fields({
  path: paths,
  bypass: v.optional(v.boolean(), false),
  bypassCookies: v.optional(names, []),
  lifetime: v.optional(seconds),
  defaultLifetime: v.optional(seconds),
  staleOnError: v.optional(seconds),
  ignoreReloads: v.optional(v.boolean(), false),
  ignoreQuery: v.optional(names, []),
  keyQuery: v.optional(names),
  ignoreCookies: v.optional(names, []),
  keyCookies: v.optional(names, []),
})

let regions: Intl.DisplayNames | undefined

/** "UK" and "EU" have names, but no address is assigned to them. */
export function isCountryCode(text: string): boolean {
  regions ??= new Intl.DisplayNames('en', { type: 'region', fallback: 'none' })
  return /^(?!UK|EU)[A-Z]{2}$/.test(text) && regions.of(text) !== undefined
}

const visitorsOf = (text: string) => (isCountryCode(text) ? text : parseIpNetwork(text))

export function rateOf(text: string): { count: number; periodS: number } | undefined {
  const [, count, period = ''] = /^([1-9]\d{0,6}) ?\/ ?(\d*[a-z]+)$/.exec(text) ?? []
  const periodS = secondsOf(/^\d/.test(period) ? period : `1${period}`)
  return count !== undefined && periodS ? { count: Number(count), periodS } : undefined
}

const visitors = listOf(parsed(visitorsOf, 'an address, a network, or a country code such as "DE" or "GB"'))

const accessRule = v.pipe(
  fields({
    path: paths,
    except: v.optional(paths),
    methods: v.optional(
      v.pipe(listOf(matching(/^[A-Z-]{1,30}$/, 'a method such as "POST"')), v.minLength(1)),
    ),
    allow: v.optional(visitors),
    deny: v.optional(visitors),
    rate: v.optional(parsed(rateOf, 'a rate such as "10/s", "30/min" or "100/h"')),
    passwordSecret: v.optional(secretName),
  }),
  v.check(
    ({ allow, deny, rate, passwordSecret }) => (allow ?? deny ?? rate ?? passwordSecret) !== undefined,
    'needs one of allow, deny, rate and passwordSecret',
  ),
)

const file = fields({
  $schema: v.optional(v.string()),
  httpsOnly: v.optional(v.boolean()),
  allowHttp: v.optional(v.boolean()),
  origins: v.optional(
    v.pipe(
      v.unknown(),
      v.check(value => !Array.isArray(value), 'must be an object with the URL of each origin as a key'),
      v.record(originName, origin),
    ),
    {},
  ),
  cache: v.optional(v.pipe(v.array(cacheRule), v.maxLength(rulesMax)), []),
  access: v.optional(v.pipe(v.array(accessRule), v.maxLength(rulesMax)), []),
})

export type ProxyFile = v.InferOutput<typeof file>
export type OriginEntry = v.InferOutput<typeof origin>
export type CacheRule = v.InferOutput<typeof cacheRule>
export type AccessRule = v.InferOutput<typeof accessRule>

/** Beside `origins`, `"httpsOnly": false` is no choice of the owner: `inxt proxy` used to write it unasked. */
export function allowsHttp(file: ProxyFile | undefined): boolean {
  return file?.allowHttp ?? (file?.httpsOnly === false && Object.keys(file.origins).length === 0)
}

/** `settings` is undefined if there are errors. */
export function parseProxyFile(text: string): {
  settings: ProxyFile | undefined
  errors: readonly LineError[]
  notes: readonly LineError[]
} {
  const fail = (errors: readonly string[]) => ({
    settings: undefined,
    errors: errors.map(what => ({ line: 0, what })),
    notes: [],
  })
  let json: unknown
  const repeated: LineError[] = []
  try {
    json = parseJsonText(text, key => repeated.push(key))
  } catch (error) {
    return fail([`it is not JSON: ${(error as Error).message}`])
  }
  if (repeated.length > 0) return { settings: undefined, errors: repeated, notes: [] }
  const result = v.safeParse(file, json, { message: explain })
  if (result.success) {
    const { httpsOnly, allowHttp } = result.output
    if (httpsOnly && allowHttp)
      return fail(['httpsOnly and allowHttp contradict each other: remove one of them'])
    const what =
      '"httpsOnly": false does not end the redirect to HTTPS: remove it, or write "allowHttp": true'
    const isIgnored = httpsOnly === false && allowHttp === undefined && !allowsHttp(result.output)
    return { settings: result.output, errors: [], notes: isIgnored ? [{ line: 0, what }] : [] }
  }
  return fail(result.issues.map(issue => `${placeOf(issue)} ${issue.message}`))
}

/** Returns a text such as `access[0].allow[2]`. */
function placeOf({ path }: v.BaseIssue<unknown>): string {
  const keys = (path ?? []).map(({ key }) =>
    typeof key === 'string' && /^\w{1,60}$/.test(key) ? `.${key}` : `[${JSON.stringify(key).slice(0, 100)}]`,
  )
  return keys.join('').replace(/^\./, '') || 'the file'
}
