// Which machines run an application now, as they say themselves.
//
// Machines before this one in the list decide whether it has to run the application; an edge that forwards requests
// needs a running one. Both ask only while they need to know.

import { LRUCache } from 'lru-cache'
import { boundedCache } from '../../../base/cache-bound.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Host, Peer } from '../../../services/host.ts'
import { type AppResponse, hostingApi } from '../api.ts'
import type { InstanceState } from './placement.ts'

export interface InstanceStates {
  /** Queries the machines that are alive, each at most once a second. Never rejects. */
  refresh(name: string, machines: readonly string[]): Promise<void>
  /** Like `refresh`, but waits for answers that are newer than this call. */
  catchUp(name: string, machines: readonly string[]): Promise<void>
  /** Returns undefined for machines that are not alive or do not answer. */
  answerOf(name: string, peer: string): AppResponse | undefined
  stateOf(name: string, peer: string): InstanceState | undefined
  /** Forgets the state of a machine after a request to it has failed. */
  failed(name: string, peer: string): void
}

const appsMax = 1000
const goneMax = 10_000
const intervalMs = 1000
/** Calls of `catchUp` within this time share one question, since anybody can cause them. */
const batchMs = 50
const timeoutMs = 2000
/** A machine that misses one question still counts as running. */
const validMs = 6000

interface Known {
  readonly answers: Map<string, { answer: AppResponse; askedAt: number; at: number }>
  readonly questions: Map<string, { done: Promise<void>; at: number }>
}

export function createInstanceStates(
  { peers, clock }: Pick<Host, 'peers' | 'clock'>,
  own: (name: string) => AppResponse,
  request = (edge: Peer, name: string) =>
    callEdge(edge, hostingApi.instance, { params: { name }, timeoutMs }),
): InstanceStates {
  const apps = new LRUCache<string, Known>({ max: appsMax })
  // An edge that shuts down leaves the membership but serves for a while. It counts as gone once it misses a poll.
  const gone = boundedCache<string, true>(goneMax)
  const liveEdge = (peer: string): Peer | undefined => {
    const member = peers.members().find(edge => edge.peer === peer)
    if (member !== undefined) gone.delete(peer)
    return member ?? (gone.has(peer) ? undefined : peers.registered().find(edge => edge.peer === peer))
  }
  const ask = async (name: string, edge: Peer, { answers }: Known): Promise<void> => {
    const askedAt = clock.now()
    const answer = await request(edge, name).catch(withoutFault)
    const isOvertaken = (answers.get(edge.peer)?.askedAt ?? askedAt) > askedAt
    if (isOvertaken) return
    if (answer !== undefined) answers.set(edge.peer, { answer, askedAt, at: clock.now() })
    else if (!peers.members().some(({ peer }) => peer === edge.peer)) gone.set(edge.peer, true)
  }
  const askUnlessAskedAfter = async (at: number, name: string, machines: readonly string[]) => {
    const known = apps.get(name) ?? { answers: new Map(), questions: new Map() }
    apps.set(name, known)
    const asked = machines.map(peer => {
      const edge = peer === peers.self ? undefined : liveEdge(peer)
      const before = known.questions.get(peer)
      if (edge === undefined || (before !== undefined && before.at > at)) return before?.done
      const done = ask(name, edge, known)
      known.questions.set(peer, { done, at: clock.now() })
      return done
    })
    await Promise.all(asked)
  }
  const answerOf = (name: string, peer: string): AppResponse | undefined => {
    if (peer === peers.self) return own(name)
    const found = apps.get(name)?.answers.get(peer)
    const isValid = found !== undefined && clock.now() < found.at + validMs
    return isValid && liveEdge(peer) !== undefined ? found.answer : undefined
  }
  return {
    answerOf,
    stateOf: (name, peer) => answerOf(name, peer)?.state,
    refresh: (name, machines) => askUnlessAskedAfter(clock.now() - intervalMs, name, machines),
    async catchUp(name, machines) {
      const calledAt = clock.now()
      await new Promise<void>(resolve => clock.after(batchMs, resolve))
      await askUnlessAskedAfter(calledAt, name, machines)
    },
    failed(name, peer) {
      apps.get(name)?.answers.delete(peer)
    },
  }
}
