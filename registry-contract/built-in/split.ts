// A split: two edges have different blocks at one height, and neither may discard its own without its operator.

import { type ChainPeer, compareTerms, type Term, type TermEnd } from './blocks.ts'

/** What blocks changes, and how to fix it. */
export interface Obstacle {
  readonly what: string
  readonly hint: string
  /** The edge has restarted, and has yet to hear from another witness. */
  readonly awaitsWitness?: boolean | undefined
}

export interface OtherChain {
  readonly peer: ChainPeer
  /** Never empty. */
  readonly terms: readonly TermEnd[]
  /** Whether this edge is registered on that chain. */
  readonly knowsThisEdge: boolean
  /**
   * Set if that edge is not registered on the local chain, and so is not trusted. `forgottenIn` is the term of a block
   * there that this edge has signed and no longer has.
   */
  readonly unknown?: { readonly forgottenIn?: Term }
}

/**
 * The later term wins. Within one term the sequencer wins, unless it comes from a backup that is older than this edge.
 * Otherwise only a failover decides. An unknown edge wins only with the proof that this one was rolled back.
 */
export function sideAgainst(own: Term, other: OtherChain): 'winning' | 'losing' | 'undecided' {
  if (other.unknown !== undefined) {
    const { forgottenIn } = other.unknown
    return forgottenIn !== undefined && compareTerms(own, forgottenIn) === 0 ? 'losing' : 'winning'
  }
  const order = compareTerms(own, other.terms.at(-1)!)
  if (order !== 0) return order > 0 ? 'winning' : 'losing'
  return other.peer.peerKey === own.sequencer && other.knowsThisEdge ? 'losing' : 'undecided'
}

export const addressList = (peers: readonly ChainPeer[], separator = ', '): string =>
  peers.map(({ address }) => address).join(separator)

/** `others` must not be empty. */
export function describeSplit(own: Term, others: readonly OtherChain[]): Obstacle {
  const peers = others.map(({ peer }) => peer)
  const keepOwn = `\`inxt network take-over --without ${addressList(peers, ',')}\``
  if (others.some(other => sideAgainst(own, other) === 'losing'))
    return {
      what: `the chain has split, and this edge has changes that the network has dropped (${addressList(peers)})`,
      hint:
        'Run `inxt network repair` on this server: it shows these changes, and asks for confirmation. To ' +
        `keep them and drop those of the other side, run ${keepOwn} here.`,
    }
  const what = `the chain has split, and other edges have changes that this one lacks (${addressList(peers)})`
  if (others.every(({ unknown }) => unknown !== undefined))
    return {
      what: `the chain has split, and a server outside this network has another one (${addressList(peers)})`,
      hint:
        'One side comes from an old backup, or was removed. Stop that side, and remove its records from ' +
        'the parent zone. If it is this one, let this server join the other side again.',
    }
  if (others.some(({ knowsThisEdge }) => knowsThisEdge))
    return {
      what,
      hint: 'Run `inxt network repair` there: it shows these changes, and asks for confirmation.',
    }
  return {
    what,
    hint:
      `That side does not know this edge. Stop it, run ${keepOwn} and \`inxt network remove ADDRESS\` ` +
      'here, and let it join again.',
  }
}
