// Collects the settings of another program as those of our resolver, and everything that has no counterpart.

import * as v from 'valibot'
import { isUrl } from '../../base/io/download-lists.ts'
import { isInNetworks, isIpAddress, parseIpNetwork } from '../../base/ip-address.ts'
import { type Client, type EditableSettings, line } from '../api/settings.ts'
import { hardwareAddressIn } from '../hardware-address.ts'
import { ImportedForwarders } from './imported-forwarders.ts'
import { invalidEntry, type Omission, type Problem } from './omissions.ts'
import { createRuleTest, hostNameIn, isRecord } from './resolver-syntax.ts'
import { rankOf, ranks, strongerRules } from './rule-order.ts'

export interface ImportedSettings extends EditableSettings {
  readonly fallback: readonly string[]
  readonly allow: readonly string[]
  readonly privateDomain: readonly string[]
  readonly hosts: readonly string[]
  readonly blockedAnswer: 'zero' | 'nxdomain' | 'nodata' | 'refused'
  readonly logDays: number
}

export interface Converted {
  readonly program: string
  /** Settings that the other program leaves at our defaults are missing. */
  readonly settings: Partial<ImportedSettings>
  /** Block rules that lost against allow lists. Our `rules` win against all lists. */
  readonly weakRules: ReadonlySet<string>
  readonly omissions: readonly Omission[]
}

export interface List {
  readonly source: string
  readonly isAllowList: boolean
  readonly isEnabled: boolean
}

/** All lists and rules that apply to a client. */
export interface Filter {
  readonly lists: readonly List[]
  readonly rules: readonly string[]
}

export type Device = Omit<Client, 'usesCommonLists' | 'block' | 'unblock' | 'rules'>

const nameLengthMax = 60
const logDaysMax = 90

/** Returns an IP address, a network or a MAC address as `clients` takes it. */
export function deviceAddressIn(text: string): string | undefined {
  return hardwareAddressIn(text) ?? (parseIpNetwork(text.replace(/%[\w.-]+$/, '')) && text.toLowerCase())
}

/** Returns the length of the prefix of a network, and a larger number for a single device. */
export function prefixOf(address: string): number {
  return Number(/\/(\d+)$/.exec(address)?.[1] ?? 129)
}

/** Returns whether an address, or a whole network, lies within `network`. */
export function contains(network: string, address: string): boolean {
  const parsed = parseIpNetwork(network)
  const isSmaller = prefixOf(address) >= Math.min(prefixOf(network), parsed?.bits ?? 0)
  return parsed !== undefined && isSmaller && isInNetworks(address.replace(/\/.*/, ''), [parsed])
}

export class Conversion {
  readonly omissions: Omission[] = []
  readonly settings: { -readonly [Name in keyof ImportedSettings]?: ImportedSettings[Name] } = {}
  readonly forwarders = new ImportedForwarders(this.omit.bind(this))
  readonly weakRules = new Set<string>()
  readonly #records = new Set<string>()

  omit(place: string, problem: Problem, entry?: string): void {
    this.omissions.push({ place, ...(entry !== undefined && { entry }), ...problem })
  }

  list(place: string, address: string, isAllowList: boolean, isEnabled: boolean): List | undefined {
    const isFile = /^(file:\/\/)?\/|^[a-z]:\\/i.test(address)
    if (!v.is(line, address) || !(isFile || (isUrl(address) && URL.canParse(address)))) {
      const problem = { what: 'The list has no valid URL.', hint: 'Add it on the page.' }
      if (isEnabled) this.omit(place, problem, address)
      return undefined
    }
    if (!isFile) return { source: address, isAllowList, isEnabled }
    // A file that the resolver cannot read would invalidate the configuration.
    const what = 'The list is a file, which is not part of the export. It is switched off.'
    const hint = 'Make sure that the resolver can read the file at this path, and switch the list on.'
    if (isEnabled) this.omit(place, { what, hint, isImportant: !isAllowList }, address)
    return { source: address.replace(/^file:\/\//i, ''), isAllowList, isEnabled: false }
  }

  /** Returns whether the resolver can use `rule`. `entry` is its original form. */
  acceptsRule(place: string, rule: string, entry: string): boolean {
    if (createRuleTest()(rule)) return true
    const what = 'The resolver cannot use this rule.'
    const hint = 'Write it as ||domain^, as @@||domain^, or as an /expression/ in the syntax of RE2.'
    this.omit(place, { what, hint }, entry)
    return false
  }

  addAddress(place: string, text: string, address: string): void {
    const name = hostNameIn(text)
    if (name === undefined || !isIpAddress(address)) this.omit(place, invalidEntry, `${address} ${text}`)
    // In the format of a hosts file, this address would be a rule that not all clients follow.
    else if (/^[0.:]+$/.test(address))
      this.addRecord(place, name, address.includes(':') ? 'AAAA' : 'A', address)
    else this.#records.add(`${address} ${name}`)
  }

  addRecord(place: string, name: string, type: string, data: string): void {
    const record = `${hostNameIn(name)} ${type} ${data}`
    if (hostNameIn(name) !== undefined && isRecord(record)) this.#records.add(record)
    else this.omit(place, invalidEntry, `${name} ${type} ${data}`)
  }

  setLog(level: ImportedSettings['queryLog'], days: number | undefined): void {
    this.settings.queryLog = level
    if (level !== 'off' && days !== undefined) this.settings.logDays = Math.min(Math.ceil(days), logDaysMax)
  }

  /** `common` applies to devices that are not listed. `spare` lists apply to nobody, and are kept switched off. */
  setFilters(
    common: Filter,
    devices: readonly { readonly device: Device; readonly filter: Filter }[],
    spare: readonly List[] = [],
  ): void {
    const lists = [common, ...devices.map(({ filter }) => filter)].flatMap(({ lists }) => lists)
    const enabled = new Set(lists.flatMap(({ source, isEnabled }) => (isEnabled ? source : [])))
    // A list can only be switched off for all.
    const usable = ({ lists, rules }: Filter): Filter => ({
      lists: lists.filter(({ source, isEnabled }) => isEnabled || !enabled.has(source)),
      rules: [...new Set(rules)],
    })
    const off = spare.map(list => ({ ...list, isEnabled: false }))
    const shared = usable({ ...common, lists: [...common.lists, ...off] })
    const names = new Set<string>()
    // The resolver takes the first network that contains an address, and the other programs take the smallest.
    const size = ({ addresses }: Device): number => Math.min(...addresses.map(prefixOf))
    Object.assign(this.settings, settingsOf(shared), {
      disabledLists: [...new Set([...lists, ...off].map(({ source }) => source)).difference(enabled)],
      clients: devices
        .toSorted((a, b) => size(b.device) - size(a.device))
        .map(({ device, filter }) => ({
          ...device,
          name: unusedName(device, names),
          ...ownPart(usable(filter), shared),
        })),
    })
  }

  finish(program: string): Converted {
    const settings = { ...this.settings, ...this.forwarders.finish(), localRecords: [...this.#records] }
    return { program, settings, weakRules: this.weakRules, omissions: this.omissions }
  }
}

function settingsOf({ lists, rules }: Filter): Pick<ImportedSettings, 'block' | 'unblock' | 'rules'> {
  const sources = (allows: boolean): string[] => [
    ...new Set(lists.flatMap(({ source, isAllowList }) => (isAllowList === allows ? source : []))),
  ]
  return { block: sources(false), unblock: sources(true), rules }
}

/** A client that has all common lists and rules gets only the additional ones. Any other client gets all of its own. */
function ownPart(filter: Filter, common: Filter): Omit<Client, keyof Device> {
  const keyOf = ({ source, isAllowList }: List): string => `${isAllowList} ${source}`
  const lists = new Set(filter.lists.map(keyOf))
  const rules = new Set(filter.rules)
  const commonLists = new Set(common.lists.map(keyOf))
  const commonRules = new Set(common.rules)
  const missing = common.rules.filter(rule => !rules.has(rule) && !rule.startsWith('#'))
  // Rewrites also reach a client without the common lists, so they are switched off one by one.
  const isRewrite = (rule: string): boolean => rankOf(rule) === ranks.rewrite
  const cancelled = missing.filter(isRewrite).map(rule => `${rule},badfilter`)
  const usesCommonLists =
    missing.every(isRewrite) && common.lists.every(list => !list.isEnabled || lists.has(keyOf(list)))
  if (!usesCommonLists)
    return { usesCommonLists, ...settingsOf({ ...filter, rules: [...rules, ...cancelled] }) }
  const own = [...rules.difference(commonRules)]
  return {
    usesCommonLists,
    ...settingsOf({
      lists: filter.lists.filter(list => !commonLists.has(keyOf(list))),
      rules: [...own, ...strongerRules([...rules.intersection(commonRules)], own), ...cancelled],
    }),
  }
}

function unusedName({ name, addresses }: Device, used: Set<string>): string {
  const wanted = name.replace(/[\s\p{Cc}]+/gu, ' ').trim() || addresses[0]!
  for (let number = 1; ; number++) {
    const ending = number === 1 ? '' : ` (${number})`
    const unused = wanted.slice(0, nameLengthMax - ending.length).toWellFormed() + ending
    if (used.has(unused)) continue
    used.add(unused)
    return unused
  }
}
