// Encrypted connections to edges, for private data. Trusts only the keys that the chain confirms.
//
// Grants name the key of this process, so an edge that receives one cannot use it at other edges. An edge whose proxy
// passes no pinned TLS is reached over libp2p (overlay/io/peer-channel.ts).

import type { Duplex } from 'node:stream'
import { fromHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type EdgeEndpoint, endpointOf, isEarlierEdge } from '../../base/io/edge-client.ts'
import { reachedAt } from '../../base/io/own-edge.ts'
import { keyText, processKey } from '../../base/io/pinned/key-certificate.ts'
import type { PeerChannel } from '../../overlay/io/peer-channel.ts'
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
type Registered = EdgeEndpoint & { readonly peerKey: string; readonly overlayPort: number }
type Encrypted<E> = E & Edge & { readonly connect: () => Promise<Duplex> }

/** Grants for these edges name `holder`, if there is one. */
export interface PrivateWay<E> {
  readonly edges: readonly (E & { readonly connect?: () => Promise<Duplex> })[]
  readonly holder: GrantHolder | undefined
}

const peerOf = (peerKey: string): PeerId => peerIdOf(fromHex(peerKey)!)

export class PrivateEdges implements AsyncDisposable {
  readonly holder: GrantHolder
  readonly #registered: readonly Registered[]
  readonly #proven = new Set<Registered>()
  readonly #stack = new AsyncDisposableStack()
  #channel: Promise<PeerChannel> | undefined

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
      const peer = peerOf(edge.peerKey)
      if (await isEarlierEdge(edge)) (await this.connect(peer, 'api')).destroy()
      this.#proven.add(edge)
      return { peer }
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
    const connect = () => this.#tryKeys(edge, ({ peerKey }) => this.connect(peerOf(peerKey), 'api'))
    return { ...known, ...edge, peerKey: known?.peerKey, connect }
  }

  /** Opens a stream to a public service of an edge without pinned TLS. Throws the Fault with which the edge refuses. */
  async connect(peer: PeerId, service: string, subject = ''): Promise<Duplex> {
    if (this.#stack.disposed) throw new Fault('net/unreachable', 'the operation has ended')
    return (await (this.#channel ??= this.#openChannel())).connect(peer, service, subject)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#channel
    await this.#stack.disposeAsync()
  }

  async #openChannel(): Promise<PeerChannel> {
    const [{ identityOf }, { openClientNode }, { PeerChannel }] = await Promise.all([
      import('../../overlay/io/identity.ts'),
      import('../../overlay/io/libp2p-host.ts'),
      import('../../overlay/io/peer-channel.ts'),
    ])
    const addresses = new Map(
      this.#registered.map(edge => [peerOf(edge.peerKey), reachedAt(edge.address, edge.overlayPort)]),
    )
    const channel = new PeerChannel({ addressOf: peer => addresses.get(peer), onBug() {} })
    await channel.attach(
      this.#stack.adopt(await openClientNode(identityOf(processKey())), node => node.stop()),
    )
    return channel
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
