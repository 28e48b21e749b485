// Connects commands to edges over the encrypted channel (overlay/io/peer-channel.ts), for everything that is private.
//
// The key of each edge comes from the chain. The command has a new key of its own. Its grants name that key, so an edge
// that receives a grant cannot use it at other edges.

import type { Duplex } from 'node:stream'
import { fromHex } from '../../base/bytes.ts'
import { Fault, isFault, upgradeFirstHint } from '../../base/fault.ts'
import { openClientNode } from '../../overlay/io/libp2p-host.ts'
import { EarlierEdgeFault, PeerChannel } from '../../overlay/io/peer-channel.ts'
import type { Address } from '../../overlay/peer-address.ts'
import { type PeerId, peerIdOf } from '../../overlay/peer-id.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { GrantHolder } from '../../registry-contract/signed/upload-grant.ts'
import { askInTurn } from '../ask-in-turn.ts'
import { provenEdges } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** The edge that has proved its key at an address. */
export interface ProvenEdge {
  readonly peer: PeerId
}

type Edge = { readonly address: string }
type ClientNode = Awaited<ReturnType<typeof openClientNode>>

/** Requests to these edges are encrypted if they have `connect`. Grants for them name `holder`, if there is one. */
export interface PrivateWay<E> {
  readonly edges: readonly (E & { readonly connect?: () => Promise<Duplex> })[]
  readonly holder: GrantHolder | undefined
}

export class PrivateEdges implements AsyncDisposable {
  readonly holder: GrantHolder
  readonly #addresses: ReadonlyMap<PeerId, Address>
  readonly #channel: PeerChannel
  readonly #node: ClientNode

  private constructor(network: string, addresses: ReadonlyMap<PeerId, Address>, node: ClientNode) {
    this.holder = { network, key: `${node.peerId}` }
    this.#addresses = addresses
    this.#channel = new PeerChannel({ addressOf: peer => addresses.get(peer), onBug() {} })
    this.#node = node
  }

  /** Throws the Faults of the chain. */
  static async open(chain: OpenChain): Promise<PrivateEdges> {
    const registered = (await provenEdges(chain)).map(({ peerKey, addresses: [host = ''], overlayPort }) => {
      return [peerIdOf(fromHex(peerKey)!), { host, port: overlayPort }] as const
    })
    return PrivateEdges.of(networkIdOf(chain.addresses), new Map(registered))
  }

  static async of(network: string, addresses: ReadonlyMap<PeerId, Address>): Promise<PrivateEdges> {
    const edges = new PrivateEdges(network, addresses, await openClientNode())
    await edges.#channel.attach(edges.#node)
    return edges
  }

  /** Finds the registered key that answers at the address of an edge. Fault net/unreachable. */
  async prove({ address }: Edge): Promise<ProvenEdge> {
    return this.#tryKeys(address, async peer => {
      ;(await this.#channel.connect(peer, 'api')).destroy()
      return { peer }
    })
  }

  /** A request to an edge older than 0.3.0 fails. If all are that old, `warn` says what to do. */
  async wayTo<E extends Edge>(edges: readonly E[], warn: (text: string) => void): Promise<PrivateWay<E>> {
    const errors: unknown[] = await Promise.any(edges.map(edge => this.prove(edge))).then(
      () => [],
      (all: AggregateError) => all.errors,
    )
    if (errors.some(error => error instanceof EarlierEdgeFault))
      warn(`No edge has the encrypted channel. ${upgradeFirstHint}`)
    return { edges: edges.map(edge => this.encrypted(edge)), holder: this.holder }
  }

  encrypted<E extends Edge>(edge: E): E & { readonly connect: () => Promise<Duplex> } {
    return { ...edge, connect: () => this.#tryKeys(edge.address, peer => this.#channel.connect(peer, 'api')) }
  }

  /** Opens a stream to a public service of an edge. Throws the Fault with which the edge refuses. */
  connect(peer: PeerId, service: string, subject: string): Promise<Duplex> {
    return this.#channel.connect(peer, service, subject)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node.stop()
  }

  /** Anybody can register any address, so several keys may claim one. */
  async #tryKeys<T>(address: string, use: (peer: PeerId) => Promise<T>): Promise<T> {
    const peers = [...this.#addresses].flatMap(([peer, { host }]) => (host === address ? [peer] : []))
    if (peers.length === 0) throw new Fault('net/unreachable', `no edge is registered at ${address}`)
    return askInTurn(
      peers,
      use,
      error => isFault(error, 'net/unreachable') && !(error instanceof EarlierEdgeFault),
    )
  }
}
