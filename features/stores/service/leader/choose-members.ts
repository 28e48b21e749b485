// Decides the next change of the members of a store. Members stay while they work, because each move copies the store.

import { canRead, embeddedFormat } from '../../../../services/key-value/store-log.ts'
import { membersWanted } from './store-context.ts'

export interface Situation {
  readonly self: string
  readonly members: readonly string[]
  readonly format: number
  /** Holds the edges that have just answered, with the format of their engine, in the order of their rank. */
  readonly answered: ReadonlyMap<string, number>
  /** The home edge, if it is ready to lead. */
  readonly home: string | undefined
  readonly admitted: readonly string[]
  /** Returns false for an edge that has a full disk or denies the site. */
  readonly stores: (peer: string) => boolean
  /** Whether a member has been unfit for so long that it will probably stay so. */
  readonly isGivenUp: (member: string) => boolean
}

export interface Step {
  /** Holds the members that another edge would replace. */
  readonly unfit: readonly string[]
  readonly add: readonly string[]
  /** If this is the leader, it must first hand the lease over. */
  readonly remove: string | undefined
}

export function nextStep(situation: Situation): Step {
  const { self, members, format, answered, home, admitted, stores, isGivenUp } = situation
  const isAble = (peer: string): boolean =>
    format === embeddedFormat ? answered.get(peer) !== embeddedFormat : canRead(answered.get(peer)!, format)
  const merit = (peer: string): number =>
    peer === home ? 8 : 4 * Number(isAble(peer)) + 2 * Number(members.includes(peer)) + Number(peer === self)
  const wanted = [...answered.keys()]
    .filter(peer => admitted.includes(peer) && stores(peer))
    .sort((a, b) => merit(b) - merit(a))
    .slice(0, membersWanted)
  const unfit = members.filter(member => !wanted.includes(member))
  const leaving = unfit.filter(member => !admitted.includes(member) || isGivenUp(member))
  const seats = membersWanted - (members.length - leaving.length)
  // The home edge joins at once, and the member that it displaces leaves afterwards.
  const add = wanted.filter(peer => !members.includes(peer)).filter((peer, i) => i < seats || peer === home)
  const mayLeave = (member: string): boolean => {
    const rest = members.filter(other => other !== member)
    const isSpare = members.length > membersWanted || (add.length === 0 && !admitted.includes(member))
    const hasMajority = 2 * rest.filter(other => answered.has(other)).length > rest.length
    return isSpare && hasMajority && rest.some(other => wanted.includes(other))
  }
  const remove = unfit.toSorted((a, b) => Number(a === self) - Number(b === self)).find(mayLeave)
  return { unfit, add: remove === undefined ? add : [], remove }
}
