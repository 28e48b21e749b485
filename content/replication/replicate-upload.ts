// Asks other edges to store an uploaded root before a name points to it, so that it outlives the edge with the upload.
//
// The publisher waits for the first copy only, so edges are queried one after the other: together they would share the
// upload's edge, and the first copy would take as long as all of them. An edge that stores the present version of the
// site is queried first, because it lacks only what has changed. An edge that cannot be reached, or that dies before it
// has everything, is replaced by the next one.

import { isFault, withoutFault } from '../../base/fault.ts'

export interface InvitationOptions<Edge extends { readonly peer: string }> {
  /** The edge that holds the upload. */
  readonly self: string
  /** Number of edges responsible for a root. */
  readonly replicas: number
  readonly live: () => readonly Edge[]
  /** Returns the first `countMax` live edges in the order of their responsibility for a root. */
  readonly responsible: (root: string, countMax: number) => readonly Edge[]
  /** Returns the live edges that store all of a root. */
  readonly providers: (root: string) => Promise<readonly Edge[]>
  /** Returns the root that a name points to now. */
  readonly rootOfName: (name: string) => string | undefined
  /** Sends the request. Throws a Fault, `name/invalid` if the edge has not read the registration of the name yet. */
  readonly ask: (edge: Edge, authorization: string) => Promise<void>
  readonly pause: (ms: number) => Promise<void>
  /** Called when an edge did not accept the request. */
  readonly onRefused: (edge: Edge, error: unknown) => void
}

export interface Upload {
  /** Label without the suffix. */
  readonly name: string
  readonly root: string
}

/** Linear back-off step. An edge of a private network lags by milliseconds, others by seconds. */
const registrationPauseMs = 30
const registrationAttemptsMax = 20
/** Time that an edge gets for its copy before the next is asked; also the interval for counting copies. */
const intervalMs = 3000
/** The requests end after half an hour. The responsible edges still fetch the root when a name points to it. */
const intervalsMax = 600
/** Extra edges that may replace failed ones. */
const sparesMax = 5

/** Returns when enough edges store the root, or none is left to ask. Never rejects with a Fault. */
export async function inviteEdges<Edge extends { readonly peer: string }>(
  options: InvitationOptions<Edge>,
  { name, root }: Upload,
  authorization: string,
): Promise<void> {
  const { self, replicas, pause } = options
  const providersOf = async (cid: string | undefined): Promise<readonly Edge[]> =>
    cid === undefined ? [] : ((await options.providers(cid).catch(withoutFault)) ?? [])
  const [holder] = (await providersOf(options.rootOfName(name))).filter(({ peer }) => peer !== self)
  const asked = new Set<string>([self])
  const accepted = new Set<string>()
  for (let i = 0; i < intervalsMax; i++) {
    const order = options.responsible(root, replicas + sparesMax)
    const isResponsible = order.slice(0, replicas).some(({ peer }) => peer === self)
    const wanted = Math.max(1, isResponsible ? replicas - 1 : replicas)
    const alive = options.live().filter(({ peer }) => accepted.has(peer))
    if (alive.length >= wanted) {
      const complete = new Set((await providersOf(root)).map(({ peer }) => peer))
      if (alive.every(({ peer }) => complete.has(peer))) return
    } else {
      const next = [...(holder ? [holder] : []), ...order].find(({ peer }) => !asked.has(peer))
      if (next === undefined) return
      asked.add(next.peer)
      if (!(await accepts(options, next, authorization))) continue
      accepted.add(next.peer)
    }
    await pause(intervalMs)
  }
}

async function accepts<Edge extends { readonly peer: string }>(
  { ask, pause, onRefused }: InvitationOptions<Edge>,
  edge: Edge,
  authorization: string,
): Promise<boolean> {
  for (let attempt = 1; ; attempt++) {
    try {
      await ask(edge, authorization)
      return true
    } catch (error) {
      if (!isFault(error, 'name/invalid') || attempt === registrationAttemptsMax) {
        onRefused(edge, error)
        return false
      }
      await pause(attempt * registrationPauseMs)
    }
  }
}
