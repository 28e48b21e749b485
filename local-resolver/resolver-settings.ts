// The settings of the local resolver. They come from its options and from its configuration file, under the same names.

import * as v from 'valibot'
import { Fault } from '../base/fault.ts'
import { type Infer, parse, wholeNumber } from '../base/schema.ts'
import { foldCase, type Name, parseName } from '../resolver/wire/name.ts'
import { editableSettings } from './api/settings.ts'
import { routerUses } from './recursive/choose-route.ts'
import { forwardRules } from './recursive/parse-forwarders.ts'

const texts = v.pipe(v.array(v.string()), v.maxLength(1000))

const schema = v.object({
  ...editableSettings.entries,
  listen: texts,
  dot: texts,
  doh: texts,
  tlsCert: v.string(),
  tlsKey: v.string(),
  page: v.string(),
  /** Host names under which the page may be opened. */
  pageNames: texts,
  allow: texts,
  fallback: texts,
  router: v.picklist(routerUses),
  negativeTrustAnchor: texts,
  privateDomain: texts,
  cacheMb: wholeNumber,
  staleHours: wholeNumber,
  blockedAnswer: v.picklist(['zero', 'nxdomain', 'nodata', 'refused']),
  serviceList: v.string(),
  /** Files of DHCP leases, which name devices. */
  leases: texts,
  hosts: texts,
  records: texts,
  logDays: v.pipe(wholeNumber, v.maxValue(90)),
  passwordHash: v.string(),
})

export type ResolverSettings = Infer<typeof schema>
export type GivenSettings = Partial<ResolverSettings>

const defaults: ResolverSettings = {
  listen: [],
  dot: [],
  doh: [],
  tlsCert: '',
  tlsKey: '',
  page: '127.0.0.1:5380',
  pageNames: [],
  allow: [],
  forward: [],
  fallback: [],
  router: 'validated',
  negativeTrustAnchor: [],
  privateDomain: [],
  cacheMb: 64,
  staleHours: 24,
  blockedAnswer: 'zero',
  serviceList: 'https://adguardteam.github.io/HostlistsRegistry/assets/services.json',
  timeZone: '',
  leases: [],
  hosts: [],
  block: [],
  unblock: [],
  disabledLists: [],
  safeSearch: false,
  blockServices: [],
  schedules: [],
  records: [],
  rules: [],
  localRecords: [],
  clients: [],
  queryLog: 'off',
  logDays: 7,
  passwordHash: '',
}

const isSetting = (name: string): name is keyof ResolverSettings => Object.hasOwn(defaults, name)

/** Drops the options that are not settings. */
export function settingsIn(options: object): GivenSettings {
  return Object.fromEntries(
    Object.entries(options).filter(([name, value]) => isSetting(name) && value !== undefined),
  )
}

/** Checks the content of the configuration file. Throws Fault `config/invalid`. */
export function checkSettings(content: unknown, file: string): GivenSettings {
  if (content === null) return {}
  if (typeof content !== 'object' || Array.isArray(content))
    throw new Fault('config/invalid', `${file}: the file must have lines such as "queryLog: names"`)
  const entries = Object.entries(content).flatMap(([name, value]: [string, unknown]) => {
    if (!isSetting(name)) {
      const hint = `The settings are ${Object.keys(defaults).toSorted().join(', ')}.`
      throw new Fault('config/invalid', `${file}: there is no setting "${name.slice(0, 60)}"`, { hint })
    }
    if (value === null) return []
    // People write a single entry without brackets.
    return [[name, typeof value === 'string' && Array.isArray(defaults[name]) ? [value] : value]]
  })
  return parse(v.partial(schema), Object.fromEntries(entries), 'config/invalid', file) as GivenSettings
}

/** Lists are joined. For other settings, an option wins. */
export function mergeSettings(options: GivenSettings, file: GivenSettings): ResolverSettings {
  const merged: Record<string, unknown> = { ...defaults, ...file }
  for (const [name, value] of Object.entries(options))
    merged[name] = Array.isArray(value) ? [...new Set([...value, ...(merged[name] as unknown[])])] : value
  return merged as ResolverSettings
}

/** Throws Fault `name/invalid`. */
export function domainOf(text: string): Name {
  return foldCase(parseName(text))
}

/** People paste the URL of a page that does not open. */
export function hostIn(text: string): Name {
  return domainOf((text.includes('://') && URL.parse(text)?.hostname) || text.trim())
}

/** Like `hostIn`, also for a URL without its scheme. That may be the path of a list, so it makes no rule. */
export function askedHostIn(text: string): Name {
  // A number before the slash belongs to a classless reverse zone (RFC 2317).
  const lacksScheme = /^([^./:]+\.)+[^\d./:][^./:]*[/:?#]/.test(text)
  return hostIn(lacksScheme ? `http://${text.trim()}` : text)
}

/** Returns the domains with forwarders of their own. They are neither validated nor kept from private addresses. */
export function forwardedDomains({ forward }: ResolverSettings): Name[] {
  return forwardRules(forward).flatMap(({ domain }) => (domain === '' ? [] : domain))
}
