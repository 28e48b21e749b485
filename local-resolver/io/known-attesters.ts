// Keeps the registered edges with their keys, and the daily draw, for the time when no endpoint answers.
//
// A lapsed entry is kept for as long after the last answer of its edge as a renewal lasts.

import * as v from 'valibot'
import { fromHex } from '../../base/bytes.ts'
import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { withoutFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { memoize } from '../../base/memoize.ts'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import type { Draw } from '../../overlay/daily-draw.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { lapseMs } from '../../registry-contract/names/lapse.ts'
import {
  type AskAttester,
  type Attester,
  drawAttesters,
  drawLifeMs,
} from '../../services/names/io/attesters.ts'

const edge = v.object({
  peerKey: hex(32),
  address: v.string(),
  dnsPort: wholeNumber,
  httpPort: wholeNumber,
  httpsPort: wholeNumber,
  isLapsed: v.optional(v.boolean()),
  answeredAt: v.optional(wholeNumber),
})
type Edge = Infer<typeof edge>
const content = v.object({
  version: v.literal(1),
  place: v.string(),
  edges: v.array(edge),
  draw: v.optional(v.object({ seed: v.string(), entrants: v.array(v.string()), readAt: wholeNumber })),
})

/** Both methods read the chain, and reject with its Faults. */
export interface AttesterReader {
  edges(): Promise<readonly Edge[]>
  draw(peerKeys: readonly string[]): Promise<Draw>
}

const pausesMs = { afterSuccess: 6 * 3_600_000, afterFailure: 10 * 60_000 }

const askedMax = 32

const withPeer = (one: Edge) => ({ ...one, peer: peerIdOf(fromHex(one.peerKey)!) })

async function withoutAbandoned(edges: readonly Edge[], before: readonly Edge[], ask: AskAttester) {
  const answers = new Map(before.map(({ peerKey, answeredAt }) => [peerKey, answeredAt]))
  const lapsed = edges.filter(({ isLapsed }) => isLapsed)
  await mapConcurrently(lapsed, askedMax, async one => {
    if (await ask(withPeer(one))) answers.set(one.peerKey, Date.now())
  })
  return edges
    .map(one => ({ ...one, answeredAt: answers.get(one.peerKey) }))
    .filter(({ isLapsed, answeredAt = 0 }) => !isLapsed || answeredAt > Date.now() - lapseMs)
}

/** `place` identifies the registry. Edges saved for another registry are not restored. */
export async function openAttesters(
  file: string,
  place: string,
  reader: AttesterReader,
  ask: AskAttester,
  { log, stack }: { readonly log: Log; readonly stack: AsyncDisposableStack },
) {
  let known: Infer<typeof content> = { version: 1, place, edges: [] }
  const parse = (json: unknown) => (v.is(content, json) ? [json] : undefined)
  const state = await openStateFile(file, { parse, text: () => JSON.stringify(known) }, log)
  known = state.restored.find(saved => saved.place === place) ?? known
  const listed = Promise.withResolvers<void>()
  if (known.edges.length > 0) listed.resolve()
  let nextAt = 0
  const update = async (): Promise<void> => {
    if (Date.now() < nextAt) return
    const edges = await reader.edges().catch(withoutFault)
    const before = known.edges
    if (edges !== undefined && before.length === 0) known = { ...known, edges }
    listed.resolve()
    if (edges !== undefined) known = { ...known, edges: await withoutAbandoned(edges, before, ask) }
    const draw = edges && (await reader.draw(edges.map(({ peerKey }) => peerKey)).catch(withoutFault))
    if (draw === undefined || stack.disposed) return
    known = { ...known, draw: { seed: draw.seed, entrants: [...draw.entrants], readAt: Date.now() } }
    if (known.edges.length > 1) nextAt = Date.now() + pausesMs.afterSuccess
    state.write()
  }
  const onBug = (err: unknown): void => log.error({ err }, 'reading the daily draw failed because of a bug')
  void update().catch(onBug)
  stack.defer(state.close)
  stack.defer(startInterval(pausesMs.afterFailure, update, onBug))
  const edges = memoize(
    () => known.edges,
    all => all.map(withPeer),
  )
  return {
    edges,
    /** Resolves when edges are known, or the first attempt to list them has failed. */
    listed: listed.promise,
    drawn(): readonly Attester[] {
      const { draw } = known
      if (draw === undefined || Date.now() > draw.readAt + drawLifeMs) return []
      return drawAttesters({ seed: draw.seed, entrants: new Set(draw.entrants) }, edges())
    },
  }
}
