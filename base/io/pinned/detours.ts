// Lets the calls of an edge to another edge use the channel between them, while their direct route is broken.

import type { Duplex } from 'node:stream'

type Connect = () => Promise<Duplex>

const detours = new Map<string, Connect>()
/** Direct calls in progress, each with the key of its edge. */
const calls = new Map<AbortController, string>()

export const detourTo = (peerKey: string): Connect | undefined => detours.get(peerKey)

/** A new detour ends the direct calls to that edge, which would otherwise wait for their timeouts. */
export function setDetour(peerKey: string, connect: Connect | undefined): void {
  if (connect === undefined) return void detours.delete(peerKey)
  detours.set(peerKey, connect)
  for (const [call, key] of calls)
    if (key === peerKey) call.abort(new Error('the route to the edge is broken'))
}

export function untilDetour<T>(peerKey: string, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController()
  calls.set(controller, peerKey)
  return call(controller.signal).finally(() => calls.delete(controller))
}
