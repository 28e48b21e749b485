// The addresses that edges have or had. A dynamic update with one of them comes from a copy of the zone, and not from
// somebody who moves a host to a server of their own.

import * as v from 'valibot'
import type { StateFile } from '../../base/io/state-file.ts'
import type { BaseHost, Peer } from '../host.ts'

const stored = v.object({ version: v.literal(1), addresses: v.array(v.string()) })
const addressesMax = 4096

export class EdgeAddresses {
  readonly #peers: BaseHost['peers']
  /** Least recently used first. */
  readonly #addresses = new Set<string>()
  #file: StateFile<unknown> | undefined
  #noted: readonly Peer[] | undefined

  private constructor({ peers }: BaseHost) {
    this.#peers = peers
  }

  static async open(host: BaseHost): Promise<EdgeAddresses> {
    const known = new EdgeAddresses(host)
    const file = await host.openStateFile('edge-addresses.json', {
      parse: (json: unknown) => (v.is(stored, json) ? json.addresses : undefined),
      text: () => JSON.stringify({ version: 1, addresses: [...known.#addresses] }),
    })
    for (const address of file.restored) known.#addresses.add(address)
    known.#file = file
    return known
  }

  has(address: string): boolean {
    this.round()
    return this.#addresses.has(address)
  }

  round(): void {
    const edges = this.#peers.registered()
    if (edges === this.#noted) return
    this.#noted = edges
    const present = edges.flatMap(({ address, ipv6 }) => (ipv6 ? [address, ipv6] : [address]))
    if (present.every(address => this.#addresses.has(address))) return
    for (const address of present) {
      this.#addresses.delete(address)
      this.#addresses.add(address)
    }
    for (const address of [...this.#addresses].slice(0, -addressesMax)) this.#addresses.delete(address)
    this.#file?.write()
  }
}
