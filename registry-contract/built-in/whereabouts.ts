// Where the other edges answer, and since when they do not.
//
// An edge with a new address needs a confirmed block to record it, and that block needs edges that reach it. So each
// message names the address of its sender, which is tried when the registered one fails.

import type { ChainPeer } from './blocks.ts'

/** A server whose key is not known. */
export type ServerAddress = Omit<ChainPeer, 'peerKey'>

export const isSameAddress = (a: ServerAddress, b: ServerAddress): boolean =>
  a.address === b.address && a.httpPort === b.httpPort

export class Whereabouts {
  readonly #messages = new Map<string, { readonly at: number; readonly place: ServerAddress | undefined }>()
  readonly #failingSince = new Map<string, number>()
  /** Key that last answered at an edge's registered address; null if nothing answered. */
  readonly #answerers = new Map<string, string | null>()

  /** Returns the addresses to try, in their order. */
  addressesOf(peer: ChainPeer): ServerAddress[] {
    const { place } = this.#messages.get(peer.peerKey) ?? {}
    if (place === undefined || isSameAddress(place, peer)) return [peer]
    const hasLeft = this.#answerers.has(peer.peerKey) && this.answererFor(peer.peerKey) !== peer.peerKey
    const moved = { ...peer, ...place }
    return hasLeft ? [moved, peer] : [peer, moved]
  }

  answererFor(key: string): string | undefined {
    return this.#answerers.get(key) ?? undefined
  }

  noteAnswerer(key: string, answerer: string | undefined): void {
    this.#answerers.set(key, answerer ?? null)
  }

  noteMessage(key: string, at: number, place: ServerAddress | undefined): void {
    this.#messages.set(key, { at, place })
  }

  noteRequest(key: string, at: number, isAnswered: boolean): void {
    if (isAnswered) this.#failingSince.delete(key)
    else if (!this.#failingSince.has(key)) this.#failingSince.set(key, at)
  }

  /** Returns whether the last request to the edge has failed. */
  isFailing(key: string): boolean {
    return this.#failingSince.has(key)
  }

  /** Returns whether the edge has sent a request since those to it began to fail. */
  hasCalledSinceFailure(key: string): boolean {
    return (this.#messages.get(key)?.at ?? 0) > (this.#failingSince.get(key) ?? Number.POSITIVE_INFINITY)
  }

  /** Returns for how long requests to the edge have failed, without any message from it. */
  silentMs(key: string, now: number): number {
    return now - Math.max(this.#failingSince.get(key) ?? now, this.#messages.get(key)?.at ?? 0)
  }
}
