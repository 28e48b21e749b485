// The banned clients of all sites at one edge, in memory of a fixed size that its workers share.
//
// A ban has its place in a set of eight rows. In a full set, the site with the most rows loses the ban that ends first,
// so a flood of addresses at one site displaces that site's own bans.

import {
  allocateTable,
  firstVariable,
  SharedTable,
  type TableMemory,
} from '../../base/io/threads/row-table.ts'
import { addressText, parseIpNetwork } from '../../base/ip-address.ts'

export interface Ban {
  /** An IPv4 address, or an IPv6 network, as `networkOf` returns them. */
  readonly client: string
  /** Id of the rule. */
  readonly rule: string
  readonly at: number
  readonly untilAt: number
}

const [sets, ways] = [8192, 8]
const [keyColumn, siteColumn, ruleColumn, atColumn, untilColumn, highColumn, lowColumn] = [
  0, 1, 2, 3, 4, 5, 6,
]
const columns = 7
/** In `lowColumn`, which otherwise has the last 24 bits of a /56. */
const ipv4Mark = -1
const sparedMax = 8192
const sparedCountAt = firstVariable
const firstRow = sparedCountAt + 1 + sparedMax
const endRow = firstRow + sets * ways * columns

export function allocateBans(): TableMemory {
  return allocateTable({ variables: endRow - firstVariable, columns: 2, rowsMax: 0, buckets: 1 })
}

export class BanTable {
  readonly #table: SharedTable

  constructor(memory: TableMemory) {
    this.#table = new SharedTable(memory)
  }

  /** Returns the end of the last ban, or 0. Only a client with a ban takes the lock. */
  endOf(site: string, rule: string, client: string): number {
    const table = this.#table
    const key = table.keyOf(`${site} ${rule} ${client}`)
    const first = setOf(key)
    for (let row = first; row < first + ways * columns; row += columns)
      if (table.get(row + keyColumn) === key)
        return table.transact(() => (table.get(row + keyColumn) === key ? table.get(row + untilColumn) : 0))
    return 0
  }

  /** Leaves a ban that is in force as it is. */
  add(site: string, { client, rule, at, untilAt }: Ban): void {
    const network = parseIpNetwork(client)
    if (network === undefined) return
    const table = this.#table
    const key = table.keyOf(`${site} ${rule} ${client}`)
    const octets = Buffer.from(network.octets)
    const low = octets.length === 4 ? ipv4Mark : octets.readUIntBE(4, 3)
    const values = [key, table.keyOf(site), table.keyOf(rule), at, untilAt, octets.readUInt32BE(0), low]
    table.transact(() => {
      const row = this.#rowFor(key, at)
      if (table.get(row + keyColumn) === key && table.get(row + untilColumn) > at) return
      for (const [column, value] of values.entries()) table.set(row + column, value)
    })
  }

  /** Returns the bans in force that these rules have imposed. */
  list(site: string, rules: readonly string[], now: number): Ban[] {
    const table = this.#table
    const siteKey = table.keyOf(site)
    const ids = new Map(rules.map(id => [table.keyOf(id), id]))
    const bans: Ban[] = []
    const collect = (row: number): void => {
      const rule = ids.get(table.get(row + ruleColumn))
      const untilAt = table.get(row + untilColumn)
      if (table.get(row + siteColumn) === siteKey && rule !== undefined && untilAt > now)
        bans.push({ client: this.#clientIn(row), rule, at: table.get(row + atColumn), untilAt })
    }
    for (let row = firstRow; row < endRow; row += columns)
      if (table.get(row + siteColumn) === siteKey) table.transact(() => collect(row))
    return bans
  }

  delete(site: string, { rule, client }: Ban): void {
    const table = this.#table
    const key = table.keyOf(`${site} ${rule} ${client}`)
    table.transact(() => {
      const row = this.#rowsOf(key).find(one => table.get(one + keyColumn) === key)
      if (row !== undefined) for (let column = 0; column < columns; column++) table.set(row + column, 0)
    })
  }

  /** Replaces the list of addresses to which no ban applies. */
  spare(addresses: readonly string[]): void {
    const table = this.#table
    const keys = addresses.slice(0, sparedMax).map(address => this.#keyOfAddress(address))
    table.transact(() => {
      for (const [i, key] of keys.entries()) {
        table.set(sparedCountAt + 1 + i, key)
        table.commit()
      }
      table.set(sparedCountAt, keys.length)
    })
  }

  spares(address: string): boolean {
    const table = this.#table
    const key = this.#keyOfAddress(address)
    for (let i = table.integer(sparedCountAt); i > 0; i--)
      if (table.get(sparedCountAt + i) === key) return true
    return false
  }

  #keyOfAddress(address: string): number {
    const octets = parseIpNetwork(address.replace(/^::ffff:(?=\d+\.)/i, ''))?.octets
    return this.#table.keyOf(octets ? addressText(octets) : address)
  }

  #rowsOf(key: number): number[] {
    return Array.from({ length: ways }, (_, way) => setOf(key) + way * columns)
  }

  #rowFor(key: number, now: number): number {
    const table = this.#table
    const rows = this.#rowsOf(key)
    const endOf = (row: number): number => table.get(row + untilColumn)
    const free = rows.find(row => table.get(row + keyColumn) === key) ?? rows.find(row => endOf(row) <= now)
    if (free !== undefined) return free
    const bySite = [...Map.groupBy(rows, row => table.get(row + siteColumn)).values()]
    const largest = bySite.reduce((a, b) => (b.length > a.length ? b : a))
    return largest.reduce((a, b) => (endOf(b) < endOf(a) ? b : a))
  }

  #clientIn(row: number): string {
    const low = this.#table.get(row + lowColumn)
    const octets = Buffer.alloc(low === ipv4Mark ? 4 : 16)
    octets.writeUInt32BE(this.#table.get(row + highColumn))
    if (low === ipv4Mark) return addressText(octets)
    octets.writeUIntBE(low, 4, 3)
    return `${addressText(octets)}/56`
  }
}

const setOf = (key: number): number => firstRow + (key % sets) * ways * columns
