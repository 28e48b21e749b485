// Merges converted settings into those of a configuration file. Entries are added, so the user's own stay, and a second
// import changes nothing. Only single values and the forwarders of a domain are replaced.

import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { isIpAddress } from '../../base/ip-address.ts'
import { type Client, entriesMax } from '../api/settings.ts'
import { forwardersForAll, forwardRules } from '../recursive/parse-forwarders.ts'
import { namesWithPublicRecords, publicMark } from '../recursive/public-records.ts'
import { type Converted, contains, type ImportedSettings } from './conversion.ts'
import { withoutAccount } from './imported-forwarders.ts'
import type { Omission } from './omissions.ts'
import { createRuleTest } from './resolver-syntax.ts'
import { rankOf, ranks } from './rule-order.ts'

type Settings = Partial<ImportedSettings>

export interface Replacement {
  readonly setting: string
  readonly before: string
  readonly after: string
}

export interface MergedImport {
  /** The settings that differ from those before. */
  readonly changes: Settings
  /** Texts of the files that belong beside the configuration, by their names. */
  readonly files: ReadonlyMap<string, string>
  readonly replaced: readonly Replacement[]
  readonly omissions: readonly Omission[]
}

/** Share of a configuration file for rules and records. The page sends them in one request. */
const inlineBytesMax = 300_000

/** `loggedDays` is the time for which the settings `before` keep queries. */
export function mergeImport(before: Settings, converted: Converted, loggedDays: number): MergedImport {
  return new Merge(before, keepingLog(converted, loggedDays)).result()
}

/** A resolver deletes logged queries at once, and the copy of the previous file would not bring them back. */
function keepingLog(converted: Converted, loggedDays: number): Converted {
  const { queryLog, logDays = loggedDays, ...others } = converted.settings
  const isOff = queryLog === 'off'
  if (loggedDays === 0 || (!isOff && logDays >= loggedDays)) return converted
  const omission = {
    place: 'query log',
    what: 'The old program logged less. Your query log stays, because the change would delete its entries.',
    hint: `Set \`${isOff ? 'queryLog: off' : `logDays: ${logDays}`}\` if you want that.`,
    isImportant: isOff || logDays === 0,
  }
  const settings = isOff ? others : { ...others, ...(queryLog && { queryLog }) }
  return { ...converted, settings, omissions: [...converted.omissions, omission] }
}

function union<Entry>(before: readonly Entry[] = [], more: readonly Entry[] = []): Entry[] {
  const known = new Set(before.map(entry => JSON.stringify(entry)))
  return [...before, ...more.filter(entry => known.size < known.add(JSON.stringify(entry)).size)]
}

function hasForwarders({ forward = [] }: Settings): boolean {
  return forwardersForAll(forwardRules(forward)).length > 0
}

function listsOf(settings: Settings): string[] {
  return [settings, ...(settings.clients ?? [])].flatMap(({ block = [], unblock = [] }) => [
    ...block,
    ...unblock,
  ])
}

/** The resolver takes the first entry that names a device itself, or else the first one with its network. */
function takes({ addresses }: Client, address: string): boolean {
  return addresses.some(
    own => own.toLowerCase() === address || (address.includes('/') && contains(own, address)),
  )
}

type FilterSetting = 'block' | 'unblock' | 'rules' | 'blockServices' | 'schedules'
type Filter = Partial<Pick<Client, FilterSetting>>

class Merge {
  readonly #before: Settings
  readonly #imported: Settings
  readonly #weakRules: ReadonlySet<string>
  readonly #hasAllowList: boolean
  readonly #files = new Map<string, string>()
  readonly #replaced: Replacement[] = []
  readonly #omissions: Omission[]
  #bytesLeft = inlineBytesMax

  constructor(before: Settings, { settings, weakRules, omissions }: Converted) {
    this.#before = before
    this.#imported = settings
    this.#weakRules = weakRules
    const stay = { what: 'No forwarder is carried over, so those of your configuration stay.' }
    this.#omissions = omissions.map(({ code, ...one }) =>
      code === 'no-forwarder' && hasForwarders(before) ? { ...one, ...stay } : one,
    )
    this.#hasAllowList = [settings, ...(settings.clients ?? [])].some(({ unblock = [] }) =>
      unblock.some(list => !settings.disabledLists?.includes(list)),
    )
  }

  result(): MergedImport {
    const before = this.#before
    const imported = this.#imported
    const ownLists = listsOf(before)
    const after: Settings = {
      ...this.#values('', before, imported, [
        'queryLog',
        'logDays',
        'blockedAnswer',
        'safeSearch',
        'timeZone',
      ]),
      forward: this.#forwarders('forward'),
      fallback: this.#forwarders('fallback'),
      allow: this.#allowed(),
      privateDomain: this.#joined(
        'privateDomain',
        before.privateDomain,
        imported.privateDomain,
        entriesMax.lists,
      ),
      ...this.#filter('', before, imported),
      disabledLists: this.#joined(
        'disabledLists',
        before.disabledLists,
        imported.disabledLists?.filter(list => !ownLists.includes(list)),
        entriesMax.lines,
      ),
      ...this.#records(),
      clients: this.#clients(),
    }
    this.#reportFallback()
    this.#reportDisabledLists()
    const changes = Object.entries(after).filter(
      ([name, value]) => !isDeepStrictEqual(value, before[name as keyof Settings] ?? []),
    )
    // A DHCP range or a forwarder may be in several files.
    const omissions = union([], this.#omissions)
    return { changes: Object.fromEntries(changes), files: this.#files, replaced: this.#replaced, omissions }
  }

  #values<Owner, Name extends keyof Owner & string>(
    prefix: string,
    before: Owner,
    imported: Owner,
    names: Name[],
  ) {
    const values: Partial<Pick<Owner, Name>> = {}
    for (const name of names) {
      if (imported[name] === undefined) continue
      values[name] = imported[name]
      if (before[name] !== undefined)
        this.#replace(prefix + name, String(before[name]), String(imported[name]))
    }
    return values
  }

  #replace(setting: string, before: string, after: string): void {
    if (before !== after) this.#replaced.push({ setting, before, after })
  }

  #joined<Entry>(
    place: string,
    before: readonly Entry[] | undefined,
    more: readonly Entry[] | undefined,
    max: number,
  ) {
    const all = union(before, more)
    const what = `The setting holds at most ${max} entries.`
    const hint = 'Remove entries that you do not need, and import again.'
    for (const entry of all.slice(max)) {
      const text = typeof entry === 'string' ? entry : JSON.stringify(entry)
      this.#omissions.push({ place, entry: text, what, hint, isImportant: true })
    }
    return all.slice(0, max)
  }

  /** The resolver prefers the fastest forwarder, so a filtering one must not get company. */
  #forwarders(setting: 'forward' | 'fallback'): string[] {
    const before = this.#before[setting] ?? []
    const imported = this.#imported[setting] ?? []
    const domainOf = (text: string): string =>
      forwardRules([text])
        .map(({ domain }) => domain)
        .join()
    const byDomain = Map.groupBy(imported, domainOf)
    const isReplaced = (text: string): boolean => byDomain.has(domainOf(text)) && !imported.includes(text)
    const shown = (texts: string[]): string =>
      texts
        .flatMap(text => text.split(','))
        .map(withoutAccount)
        .join(', ')
    for (const [domain, texts] of Map.groupBy(before.filter(isReplaced), domainOf))
      this.#replace(setting, shown(texts), shown(byDomain.get(domain)!))
    return this.#joined(
      setting,
      before.filter(text => !isReplaced(text)),
      imported,
      entriesMax.lists,
    )
  }

  /** An installation for a household sets a fallback. */
  #reportFallback(): void {
    if (this.#imported.fallback?.length || !hasForwarders(this.#imported)) return
    const what =
      'The fallback of your configuration stays. While the imported forwarders fail, it bypasses their filters.'
    const hint = 'Remove `fallback` if you chose the forwarders for their filter or their privacy.'
    for (const text of this.#before.fallback ?? [])
      this.#omissions.push({ place: 'fallback', entry: withoutAccount(text), what, hint, isImportant: true })
  }

  #reportDisabledLists(): void {
    const { disabledLists = [] } = this.#imported
    const what = 'The list was in use, but your configuration switches it off.'
    for (const entry of listsOf(this.#imported)) {
      if (disabledLists.includes(entry) || !this.#before.disabledLists?.includes(entry)) continue
      const hint = 'If you need it, remove it from `disabledLists`.'
      this.#omissions.push({ place: 'disabledLists', entry, what, hint, isImportant: true })
    }
  }

  #allowed(): string[] {
    const before = this.#before.allow ?? []
    const imported = this.#imported.allow ?? []
    const others = imported.length === 0 ? [] : before.filter(network => !imported.includes(network))
    const what = 'The resolver also keeps answering this network, which was not among the allowed clients.'
    for (const entry of others)
      this.#omissions.push({
        place: 'allow',
        entry,
        what,
        hint: 'Remove it from `allow` if you do not want that.',
      })
    return this.#joined('allow', before, imported, entriesMax.lists)
  }

  #filter(prefix: string, before: Filter, imported: Filter): Pick<ImportedSettings, FilterSetting> {
    const { rules, files } = this.#rules(`${prefix}rules`, before.rules ?? [], imported.rules ?? [])
    const { lists, services, schedules } = entriesMax
    return {
      block: this.#joined(`${prefix}block`, before.block, [...files, ...(imported.block ?? [])], lists),
      unblock: this.#joined(`${prefix}unblock`, before.unblock, imported.unblock, lists),
      blockServices: this.#joined(
        `${prefix}blockServices`,
        before.blockServices,
        imported.blockServices,
        services,
      ),
      schedules: this.#joined(`${prefix}schedules`, before.schedules, imported.schedules, schedules),
      rules,
    }
  }

  /**
   * Rules in a file count as a list. That is the right place for those that lost against allow lists. Other block
   * rules keep winning there with `$important`, and still lose against the exceptions that stay in `rules`.
   */
  #rules(place: string, before: readonly string[], imported: readonly string[]) {
    const isWeak = (rule: string): boolean => this.#weakRules.has(rule)
    const isBlock = (rule: string): boolean => rankOf(rule) === ranks.block || rule.startsWith('#')
    const choices = [(rule: string) => this.#hasAllowList && isWeak(rule), isWeak, isBlock]
    const isMoved = choices.find(isMoved =>
      this.#fits(
        before,
        imported.filter(rule => !isMoved(rule)),
      ),
    )
    if (isMoved === undefined) {
      const what = 'There are so many rules that all of them are in a file, where they count like a list.'
      this.#omissions.push({ place, what, hint: 'Add those that must win against all lists to `rules`.' })
    }
    const strengthened = (rule: string): string =>
      isMoved !== undefined && /^[\w.-]+$/.test(rule) && !isWeak(rule) ? `|${rule}^$important` : rule
    const moved = this.#usable(place, [], imported.filter(isMoved ?? (() => true)).map(strengthened))
    const kept = this.#usable(place, before, isMoved ? imported.filter(rule => !isMoved(rule)) : [])
    return { rules: union(before, kept), files: this.#file('rules', moved) }
  }

  /** Returns the rules that fit into one list with those `before`. */
  #usable(place: string, before: readonly string[], rules: readonly string[]): string[] {
    const isAccepted = createRuleTest()
    const known = new Set(before)
    before.forEach(isAccepted)
    return rules.filter(entry => {
      if (known.has(entry) || isAccepted(entry)) return true
      const what = 'The rules have more expressions and wildcards than one list may have.'
      const hint = 'Put the rule into a file, and name the file in `block`.'
      this.#omissions.push({ place, entry, what, hint, isImportant: true })
      return false
    })
  }

  /** Reserves the space if there is enough. */
  #fits(before: readonly string[], lines: readonly string[]): boolean {
    const bytes = Buffer.byteLength(JSON.stringify(lines))
    if (bytes > this.#bytesLeft || union(before, lines).length > entriesMax.lines) return lines.length === 0
    this.#bytesLeft -= bytes
    return true
  }

  /** Named after its content, so that clients share a file, and an earlier configuration keeps its own. */
  #file(kind: string, lines: readonly string[]): string[] {
    if (lines.length === 0) return []
    const text = `${lines.join('\n')}\n`
    const name = `imported-${kind}-${hash('sha256', text).slice(0, 8)}.txt`
    this.#files.set(name, text)
    return [name]
  }

  #records(): Pick<Settings, 'localRecords' | 'hosts'> {
    const marked = new Map(
      this.#imported.localRecords?.map(line => [
        line,
        namesWithPublicRecords([line + publicMark]).size > 0 ? line + publicMark : line,
      ]),
    )
    // The same line without the mark is no conflicting record.
    const before = (this.#before.localRecords ?? []).map(line => marked.get(line) ?? line)
    const imported = [...marked.values()]
    const isHostsLine = (line: string): boolean => isIpAddress(line.trim().split(/\s/)[0]!)
    const namesOf = (line: string): string[] => {
      const words = line
        .toLowerCase()
        .replace(/#.*/, '')
        .trim()
        .split(/\.?\s+|\.$/)
      return isHostsLine(line) ? words.slice(1) : words.slice(0, 1)
    }
    const known = new Set(before)
    const ownNames = new Set([...known.difference(new Set(imported))].flatMap(namesOf))
    const lines = imported.filter(entry => {
      if (known.has(entry) || !ownNames.has(namesOf(entry)[0]!)) return true
      const what = 'The configuration already has another record for this name, which stays.'
      this.#omissions.push({
        place: 'localRecords',
        entry,
        what,
        hint: 'Change it on the page if it is wrong.',
      })
      return false
    })
    const isMoved = this.#fits(before, lines) ? () => false : isHostsLine
    if (lines.some(line => isMoved(line) && line.endsWith(publicMark)))
      this.#omissions.push({
        place: 'localRecords',
        what: 'There are so many addresses that they are in a file, where they hide public MX and TXT records.',
        hint: 'Move the lines of names with such records to `localRecords`.',
      })
    return {
      localRecords: this.#joined(
        'localRecords',
        before,
        lines.filter(line => !isMoved(line)),
        entriesMax.lines,
      ),
      hosts: union(this.#before.hosts, this.#file('hosts', lines.filter(isMoved))),
    }
  }

  /** A device that the user has already named keeps its entry. */
  #clients(): Client[] {
    const clients = [...(this.#before.clients ?? [])]
    const unmatched = new Set(clients)
    for (const client of this.#imported.clients ?? []) {
      const before =
        [...unmatched].find(({ addresses }) =>
          addresses.some(one => client.addresses.includes(one.toLowerCase())),
        ) ?? [...unmatched].find(({ name }) => name === client.name)
      if (before !== undefined) {
        unmatched.delete(before)
        const index = clients.indexOf(before)
        this.#reportHidden(client, clients.slice(0, index))
        clients[index] = this.#client(before, client)
      } else if (clients.length < entriesMax.clients) {
        const isTaken = clients.some(({ name }) => name === client.name)
        const name = isTaken ? `${client.name.slice(0, 50)} (${clients.length + 1})` : client.name
        this.#reportHidden(client, clients)
        clients.push(this.#client({ name, addresses: [] }, client))
      } else {
        const what = `The resolver has at most ${entriesMax.clients} clients.`
        const hint = 'Give devices with the same settings one entry with several addresses.'
        this.#omissions.push({ place: 'clients', entry: client.name, what, hint, isImportant: true })
      }
    }
    return clients
  }

  #reportHidden({ name, addresses }: Client, earlier: readonly Client[]): void {
    const what =
      'An earlier entry of `clients` has this address too, so the rules of this client do not apply to it.'
    const hint = 'Remove the address from the earlier entry, or move that entry down.'
    for (const address of addresses) {
      const other = earlier.find(client => takes(client, address))
      if (other === undefined) continue
      const entry = `${address} of ${name} belongs to ${other.name}`
      this.#omissions.push({ place: 'clients', entry, what, hint, isImportant: true })
    }
  }

  /**
   * Returns the filter of a client without the common lists. What the configuration blocked for it stays blocked,
   * unless the client is new here and the other program exempted it from all its lists and rules.
   */
  #detach(before: Partial<Client> & Pick<Client, 'name' | 'addresses'>, imported: Client): Filter {
    const isBlock = (rule: string): boolean =>
      rankOf(rule) === ranks.block || rankOf(rule) === ranks.importantBlock
    const hadLists = this.#imported.block?.some(list => !this.#imported.disabledLists?.includes(list))
    const isExempt = hadLists && imported.block.length === 0 && !imported.rules.some(isBlock)
    const getsCopies = before.usesCommonLists !== false && !(isExempt && before.addresses.length === 0)
    this.#omissions.push({
      place: 'clients',
      entry: before.name,
      what: getsCopies
        ? 'The client lacked a common list or rule, so it has copies of the others and misses later ones.'
        : 'The client is exempt from the common lists and rules, also from later ones.',
      hint: 'Add new lists, rules and schedules to the client too, or remove its `usesCommonLists: false`.',
      isImportant: true,
    })
    if (!getsCopies) return imported
    const existing = (setting: 'block' | 'rules'): string[] => [
      ...new Set(this.#before[setting]).difference(new Set(this.#imported[setting])),
    ]
    const schedules = this.#before.schedules?.filter(({ blockAll, rules }) => blockAll || rules?.length)
    return {
      ...imported,
      block: union(imported.block, existing('block')),
      // A copy of a common exception would win against the client's own blocks.
      rules: union(imported.rules, existing('rules').filter(isBlock)),
      schedules: union(imported.schedules, schedules),
    }
  }

  #client(before: Partial<Client> & Pick<Client, 'name' | 'addresses'>, imported: Client): Client {
    const prefix = `${before.name}: `
    const filter = imported.usesCommonLists ? imported : this.#detach(before, imported)
    const { block, rules, ...optional } = this.#filter(prefix, before, filter)
    const addresses = imported.addresses.filter(
      one => !before.addresses.some(own => own.toLowerCase() === one),
    )
    return {
      ...before,
      addresses: this.#joined(`${prefix}addresses`, before.addresses, addresses, entriesMax.lists),
      usesCommonLists: true,
      ...this.#values<Partial<Client>, 'usesCommonLists' | 'usesCommonServices' | 'safeSearch'>(
        prefix,
        before,
        imported,
        ['usesCommonLists', 'usesCommonServices', 'safeSearch'],
      ),
      block,
      rules,
      ...Object.fromEntries(Object.entries(optional).filter(([, entries]) => entries.length > 0)),
    }
  }
}
