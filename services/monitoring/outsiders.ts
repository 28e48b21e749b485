// Finds the registered edges that gossip does not know, but that answer over TCP. An edge with a closed UDP port would
// otherwise take itself for the last one.
//
// Requests are sent only while this edge is alone, or cannot fetch a site.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type Random, sample } from '../../base/random.ts'
import type { LiveEdge } from '../live-edges.ts'

export interface OutsidersOptions {
  readonly members: () => readonly LiveEdge[]
  readonly registered: () => readonly LiveEdge[]
  /** Called when `preferred` may have changed. */
  readonly onChange: () => void
  readonly self: string
  /** Returns the addresses that an edge names in DNS, or undefined if it does not answer. */
  readonly askServing: (edge: LiveEdge) => Promise<readonly string[] | undefined>
  readonly now: () => number
  readonly random: Random
}

const askedMax = 6
const roundMs = 5000
/** Longer than a starting edge needs to meet the others. */
const aloneMs = 5000
const none: readonly LiveEdge[] = []

export class Outsiders {
  readonly #options: OutsidersOptions
  #answering = none
  #connected = none
  #aloneSince: number | undefined
  #dueAt = 0

  constructor(options: OutsidersOptions) {
    this.#options = options
  }

  /** Returns a few registered edges that answer although gossip does not know them. */
  answering(): readonly LiveEdge[] {
    return this.#answering
  }

  /**
   * Returns the edges to which this one leaves DNS: while it is alone, those that name each other. One edge cannot
   * silence it, and if all edges have lost gossip, each goes on naming itself.
   */
  preferred(): readonly LiveEdge[] {
    return this.#isAlone() ? this.#connected : none
  }

  /** Call it every second. */
  async turn(lacksSite: boolean): Promise<void> {
    const { members, registered, askServing, now, random } = this.#options
    this.#aloneSince = this.#isAlone() ? (this.#aloneSince ?? now()) : undefined
    const isCutOff = now() - (this.#aloneSince ?? now()) >= aloneMs
    if (!isCutOff && !lacksSite) return this.#set(none, none)
    if (now() < this.#dueAt) return
    const known = new Set(members().map(({ peer }) => peer))
    const unknown = registered().filter(({ peer }) => !known.has(peer))
    const kept = unknown.filter(edge => this.#answering.some(({ peer }) => peer === edge.peer))
    const untried = unknown.filter(edge => !kept.includes(edge))
    const asked = [...kept, ...sample(random, untried, Math.min(untried.length, askedMax - kept.length))]
    const answers = new Map(
      await Promise.all(asked.map(async edge => [edge, await askServing(edge)] as const)),
    )
    const names = (from: LiveEdge, to: LiveEdge): boolean => answers.get(from)?.includes(to.address) === true
    const connected = asked.filter(a =>
      asked.some(b => a.address !== b.address && names(a, b) && names(b, a)),
    )
    this.#dueAt = now() + roundMs
    this.#set(
      asked.filter(edge => answers.get(edge) !== undefined),
      isCutOff ? connected : none,
    )
  }

  #isAlone(): boolean {
    const members = this.#options.members()
    return members.length === 1 && members[0]!.peer === this.#options.self
  }

  #set(answering: readonly LiveEdge[], connected: readonly LiveEdge[]): void {
    this.#answering = answering
    if (textOf(connected) === textOf(this.#connected)) return
    this.#connected = connected
    this.#options.onChange()
  }
}

const textOf = (edges: readonly LiveEdge[]): string => `${edges.map(({ peer }) => peer).sort()}`

export async function askServing(edge: LiveEdge): Promise<readonly string[] | undefined> {
  const status = await callEdge(edge, edgeApi.status, { timeoutMs: 3000 }).catch(withoutFault)
  return status?.peer === edge.peer ? status.serving : undefined
}
