// The live members, as used by the structure: only they are contacted, accepted as existing and kept as
// references.

import { type Random, sample } from '../../../base/random.ts'
import type { Address } from '../../peer-address.ts'
import type { PeerId } from '../../peer-id.ts'
import type { Reference } from '../view.ts'

export type Member = Address & { readonly id: PeerId }

/** The live members of the network. This peer may be among them. */
export interface MemberList {
  all(): readonly Member[]
  get(peer: PeerId): Member | undefined
}

/** All members but this peer. Only `all` takes longer in a larger network. */
export class Members {
  readonly #list: MemberList
  readonly #self: PeerId

  constructor(list: MemberList, self: PeerId) {
    this.#list = list
    this.#self = self
  }

  get count(): number {
    return this.#list.all().length - (this.#list.get(this.#self) ? 1 : 0)
  }

  has(peer: PeerId): boolean {
    return peer !== this.#self && this.#list.get(peer) !== undefined
  }

  all(): readonly Member[] {
    return this.#list.all().filter(({ id }) => id !== this.#self)
  }

  /** Returns up to `countMax` random members that are not in `excluded`. */
  some(countMax: number, random: Random, excluded: ReadonlySet<PeerId> = new Set()): Member[] {
    const drawn = sample(random, this.#list.all(), countMax + excluded.size + 1)
    return drawn.filter(({ id }) => id !== this.#self && !excluded.has(id)).slice(0, countMax)
  }
}

/** The member with its path, if that is known. */
export function referenceTo({ host, id: peer, port }: Member, known: Reference | undefined): Reference {
  return known ?? { peer, host, port, path: '', revision: 0 }
}
