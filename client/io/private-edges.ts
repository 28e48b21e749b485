// Encrypted connections to edges, for private data. Trusts only the keys that the chain confirms.
//
// Grants name the key of this process, so an edge that receives one cannot use it at other edges.

import type { TLSSocket } from 'node:tls'
import { fromHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { connectToEdge, type EdgeEndpoint, endpointOf, proveKey } from '../../base/io/edge-client.ts'
import { keyText, processKey } from '../../base/io/pinned/key-certificate.ts'
import { type PeerId, peerIdOf } from '../../overlay/peer-id.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { GrantHolder } from '../../registry-contract/signed/upload-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { provenEdges } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** The edge that has proved its key at an address. */
export interface ProvenEdge {
  readonly peer: PeerId
}

type Edge = Pick<EdgeEndpoint, 'address' | 'peerKey'> & {
  /** The only keys that may answer at the address, such as those that the owner of a site admits. */
  readonly keys?: readonly string[] | undefined
}
type Registered = EdgeEndpoint & { readonly peerKey: string }
type Encrypted<E> = E & Edge & { readonly connect: () => Promise<TLSSocket> }

/** Grants for these edges name `holder`, if there is one. */
export interface PrivateWay<E> {
  readonly edges: readonly (E & { readonly connect?: () => Promise<TLSSocket> })[]
  readonly holder: GrantHolder | undefined
}

const peerOf = (peerKey: string): PeerId => peerIdOf(fromHex(peerKey)!)

export class PrivateEdges {
  readonly holder: GrantHolder
  readonly #registered: readonly Registered[]
  readonly #proven = new Set<Registered>()

  constructor(network: string, registered: readonly Registered[]) {
    this.holder = { network, key: peerOf(keyText(processKey())) }
    this.#registered = registered
  }

  /** Throws the Faults of the chain. */
  static async open(chain: OpenChain): Promise<PrivateEdges> {
    return new PrivateEdges(networkIdOf(chain.addresses), (await provenEdges(chain)).map(endpointOf))
  }

  /** Finds the registered key that answers at the address of an edge. Fault net/unreachable. */
  prove(at: Edge): Promise<ProvenEdge> {
    return this.#tryKeys(at, async edge => {
      await proveKey(edge)
      this.#proven.add(edge)
      return { peer: peerOf(edge.peerKey) }
    })
  }

  wayTo<E extends Edge>(edges: readonly E[]): PrivateWay<E> {
    return { edges: edges.map(edge => this.encrypted(edge)), holder: this.holder }
  }

  /** Requests to the result never use plain HTTP. */
  encrypted<E extends Edge>(edge: E): Encrypted<E> {
    const claims = this.#claimsTo(edge)
    const known =
      claims.find(one => this.#proven.has(one)) ??
      claims.find(({ peerKey }) => claims.length === 1 || peerKey === edge.peerKey)
    const connect = () => this.#tryKeys(edge, connectToEdge)
    return { ...known, ...edge, peerKey: known?.peerKey, connect }
  }

  /** Anybody can register any address, so several keys may claim one. */
  #claimsTo({ address, keys }: Edge): Registered[] {
    return this.#registered.filter(edge => edge.address === address && (keys?.includes(edge.peerKey) ?? true))
  }

  async #tryKeys<T>(at: Edge, use: (edge: Registered) => Promise<T>): Promise<T> {
    const claims = this.#claimsTo(at)
    if (claims.length === 0) throw new Fault('net/unreachable', `no edge is registered at ${at.address}`)
    return askInTurn(claims, use, error => isFault(error, 'net/unreachable'))
  }
}
