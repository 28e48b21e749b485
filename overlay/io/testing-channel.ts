// A test helper: edges on loopback that have the channel.

import type { Address } from '../peer-address.ts'
import type { PeerId } from '../peer-id.ts'
import type { Identity } from './identity.ts'
import { type Host, openHost } from './libp2p-host.ts'
import { PeerChannel } from './peer-channel.ts'
import type { RouteOptions } from './peer-routes.ts'
import { freshIdentity } from './testing-identity.ts'

export interface TestEdge {
  readonly peer: PeerId
  readonly identity: Identity
  readonly host: Host
  readonly channel: PeerChannel
}

export class TestEdges implements AsyncDisposable {
  /** The registry, which tests may falsify. */
  readonly addresses = new Map<PeerId, Address>()
  readonly #hosts: Host[] = []

  async add(options: Partial<RouteOptions> = {}): Promise<TestEdge> {
    const identity = await freshIdentity()
    const channel = new PeerChannel({
      addressOf: peer => this.addresses.get(peer),
      livePeers: () => [...this.addresses.keys()].filter(peer => peer !== identity.id),
      isPrivate: false,
      onBug(error) {
        throw error
      },
      ...options,
    })
    const address = { host: `127.0.0.${this.#hosts.length + 2}`, port: 0 }
    const host = await openHost({
      identity,
      ...address,
      prepare: (node, port) => channel.attach(node, port),
    })
    this.#hosts.push(host)
    this.addresses.set(identity.id, host.address)
    return { peer: identity.id, identity, host, channel }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#hosts.map(host => host.close()))
  }
}
