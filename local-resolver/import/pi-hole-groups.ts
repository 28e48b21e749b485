// Converts the lists, rules, clients and groups of Pi-hole (docs.pi-hole.net/database/domain-database). The resolver
// has no groups, so each client gets what its groups add up to. Devices that are not listed are in the default group.

import { type Conversion, deviceAddressIn, type Filter, type List } from './conversion.ts'
import type { DnsmasqOptions } from './dnsmasq-options.ts'
import type { Problem } from './omissions.ts'
import { readRule, withExceptions } from './pi-hole-rules.ts'
import { Section } from './section.ts'

export const gravityTables = [
  ...['group', 'adlist', 'domainlist', 'client'],
  ...['adlist_by_group', 'domainlist_by_group', 'client_by_group'],
] as const

/** Rows by the name of their table. */
export type GravityTables = Readonly<Record<string, readonly unknown[] | undefined>>

interface Member<Item> {
  readonly item: Item
  readonly groups: readonly number[]
}

const defaultGroup = 0

const unknownDevice: Problem = {
  what: 'The client is a host name or an interface without a known address, so its groups do not apply to it.',
  hint: 'Add the device on the page by its IP address, MAC address or network, with its lists and rules.',
  isImportant: true,
}
const unusedGroup: Problem = {
  what: 'The group is switched off or has no clients. Its rules are kept as comments, and its lists are switched off.',
  hint: 'If you switched it on at certain times, give its clients a schedule.',
}

export function convertGroups(tables: GravityTables, dnsmasq: DnsmasqOptions, conversion: Conversion): void {
  const rowsOf = (table: string): Section[] =>
    (tables[table] ?? []).map((row, i) => new Section(row, `${table}[${i}].`, conversion.omissions))
  const membersOf = <Item>(table: string, read: (row: Section) => Item | undefined): Member<Item>[] => {
    const links = Map.groupBy(rowsOf(`${table}_by_group`), link => link.number(`${table}_id`))
    return rowsOf(table).flatMap(row => {
      const own = (links.get(row.number('id')) ?? []).flatMap(link => link.number('group_id') ?? [])
      const item = read(row)
      // Exports of Pi-hole 5.0 have no groups.
      return item === undefined ? [] : { item, groups: tables[`${table}_by_group`] ? own : [defaultGroup] }
    })
  }
  const lists = membersOf('adlist', row =>
    conversion.list('lists', row.text('address'), row.number('type') === 1, row.flag('enabled', true)),
  )
  const rules = membersOf('domainlist', row => readRule(row, conversion))
  const clients = membersOf('client', row => {
    const id = row.text('ip')
    const address = deviceAddressIn(id)
    const addresses = address === undefined ? dnsmasq.addressesOf(id) : [address]
    if (addresses.length > 0)
      return { name: row.text('comment') || (dnsmasq.nameOf(address) ?? id), addresses }
    conversion.omit('clients', unknownDevice, id)
    return undefined
  })
  const groups = rowsOf('group')
  const disabled = new Set(groups.filter(row => !row.flag('enabled', true)).map(row => row.number('id')))
  const itemsOf = <Item>(members: readonly Member<Item>[], ids: readonly number[]): Item[] =>
    members
      .filter(({ groups }) => groups.some(id => ids.includes(id) && !disabled.has(id)))
      .map(({ item }) => item)
  const filterOf = (ids: readonly number[]): Filter => ({
    lists: itemsOf(lists, ids),
    rules: [...dnsmasq.rules(), ...withExceptions(itemsOf(rules, ids))],
  })
  const used = [...new Set([defaultGroup, ...clients.flatMap(({ groups }) => groups)])]
  const unused = <Item>(members: readonly Member<Item>[]): Item[] => [
    ...new Set(members.map(({ item }) => item)).difference(new Set(itemsOf(members, used))),
  ]
  for (const row of groups) {
    const id = row.number('id')!
    const hasEntries = [...lists, ...rules].some(({ groups }) => groups.includes(id))
    if (hasEntries && (disabled.has(id) || !used.includes(id)))
      conversion.omit('groups', { ...unusedGroup, isImportant: used.includes(id) }, row.text('name'))
  }
  const common = filterOf([defaultGroup])
  const comments = unused(rules).map(rule => rule.replace(/^(# )?/, '# '))
  conversion.setFilters(
    { ...common, rules: [...common.rules, ...comments] },
    clients.map(({ item, groups }) => ({ device: item, filter: filterOf(groups) })),
    unused<List>(lists),
  )
}
