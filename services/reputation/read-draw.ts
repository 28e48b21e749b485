// Reads the daily draw (overlay/daily-draw.ts) from the chain.

import { fromHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { type Draw, noDraw } from '../../overlay/daily-draw.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { type Chain, createEndpointQuorum } from '../../registry-contract/sync/endpoint-quorum.ts'
import type { ChainPart } from '../chain/chain-part.ts'
import type { EdgeContext } from '../edge-context.ts'

/** The present draw, followed by the one before if this edge knows it. */
export type Draws = () => readonly [Draw, ...Draw[]]

/** Ethereum blocks per day. */
const drawBlocks = 7200
/** Depth at which a block is final, so that all edges read the same seed. */
const finalBlocks = 96
const checkMs = 5000
const retryMs = 60_000

export const seedBlockAt = (head: number): number =>
  drawBlocks * Math.floor(Math.max(0, head - finalBlocks) / drawBlocks)

/** `keys` are those of the edges that are registered at the block `head`. Fault chain/unreachable. */
export async function readDraw(
  chain: Pick<Chain, 'block' | 'logsBetween'>,
  edgeRegistry: string,
  head: number,
  keys: readonly string[],
): Promise<Draw> {
  const number = seedBlockAt(head)
  const block = await chain.block(number)
  if (block === undefined) throw new Fault('chain/unreachable', `the endpoints do not have block ${number}`)
  const entrants = new Set(keys)
  for (const log of await chain.logsBetween(number, head, [edgeRegistry])) {
    const event = decodeEvent('EdgeRegistry', log)
    if (event?.event === 'EdgeOwnerSigned' || event?.event === 'EdgeRegistered')
      entrants.delete(event.peerKey)
  }
  return { seed: block.hash, entrants: new Set([...entrants].map(key => peerIdOf(fromHex(key)!))) }
}

export function followDraws(
  { log, stack }: EdgeContext,
  { follower, endpoints, addresses }: ChainPart,
): Draws {
  const chain = createEndpointQuorum({ endpoints: endpoints.map(createChain), now: realClock.now })
  let draws: readonly Draw[] = []
  let seedBlock: number | undefined
  let pauseMs = checkMs
  const update = async (): Promise<void> => {
    const head = follower.registry.head()?.number
    if (head === undefined || seedBlockAt(head) === seedBlock) return
    const keys = follower.registry.edges().map(({ peerKey }) => peerKey)
    pauseMs = retryMs
    const draw = await readDraw(chain, addresses.contracts.EdgeRegistry.address, head, keys)
    draws = [draw, ...draws.slice(0, 1)]
    seedBlock = seedBlockAt(head)
    pauseMs = checkMs
  }
  const onError = (err: unknown): void => {
    if (isFault(err))
      log.warn({ what: err.message }, 'the choice of auditors could not be read from the chain')
    else log.error({ err }, 'reading the choice of auditors failed because of a bug')
  }
  stack.defer(startInterval(() => pauseMs, update, onError))
  return () => [draws[0] ?? noDraw, ...draws.slice(1)]
}
