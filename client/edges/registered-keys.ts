// Translates between the addresses by which an owner names edges and the keys by which they are admitted.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { toHex } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { type PeerId, publicKeyOf } from '../../overlay/peer-id.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { inBatches } from './in-batches.ts'
import { provenEdges, withoutAbandoned } from './registry-from-edges.ts'

export const keyOfPeer = (peer: PeerId): string => `0x${toHex(publicKeyOf(peer))}`

export class RegisteredKeys {
  readonly edges: readonly RegisteredEdge[]
  readonly #proven: ReadonlyMap<string, string | undefined>

  /** `proven` has, by address, the key that answers there. */
  constructor(edges: readonly RegisteredEdge[], proven: ReadonlyMap<string, string | undefined>) {
    this.edges = edges
    this.#proven = proven
  }

  /** Asks the edges at `addresses` to prove their keys, because anybody can register any address. Faults: chain/*. */
  static async read(chain: OpenChain, addresses: readonly string[]): Promise<RegisteredKeys> {
    const edges = await withoutAbandoned(await provenEdges(chain))
    const channel = await PrivateEdges.open(chain)
    const proofs = await inBatches(addresses, async address => {
      const proof = await channel.prove({ address }).catch(withoutFault)
      return [address, proof && keyOfPeer(proof.peer)] as const
    })
    return new RegisteredKeys(edges, new Map(proofs))
  }

  entryOf(key: string): RegisteredEdge | undefined {
    return this.edges.find(({ peerKey }) => peerKey === key)
  }

  /** Returns the key that has answered at the address. */
  keyAt(address: string): string | undefined {
    return this.#proven.get(address)
  }

  /** Returns the registered IPv4 address of a key, unless another key has answered there. */
  addressOf(key: string): string | undefined {
    const address = this.entryOf(key)?.addresses.find(text => parseIpv4(text) !== undefined)
    return address !== undefined && (this.keyAt(address) ?? key) === key ? address : undefined
  }

  /** Returns a text such as `192.0.2.1 (key 0x…, operator 0x…)`. */
  describe(key: string): string {
    const entry = this.entryOf(key)
    return entry ? `${entry.addresses[0]} (key ${key}, operator ${entry.owner})` : `key ${key} (has left)`
  }
}

export const unprovenText = (address: string): string =>
  `No edge proves its key at ${address}, so any edge that gets this address is admitted.`
