// When the entry of an edge in an open network lapses (docs/design/registry.md).
//
// Every change of an entry renews it, except a slash. All times are those of blocks.

import { Fault } from '../../base/fault.ts'
import { dayMs } from '../../base/time-units.ts'
import type { Chain } from '../sync/endpoint-quorum.ts'
import type { EdgeEntry } from './registry-state.ts'

export const renewalMs = 7 * dayMs
export const lapseMs = 28 * dayMs
/** Gas of `setEndpoint` with an unchanged endpoint, rounded up. */
export const renewalGas = 50_000

/** Fault chain/unreachable. */
export async function minedAtOf(chain: Pick<Chain, 'block'>, number: number | 'latest'): Promise<number> {
  const block = await chain.block(number)
  if (block === undefined) throw new Fault('chain/unreachable', `the endpoints do not have block ${number}`)
  return block.minedAt
}

/** Returns the entries whose last renewal is known, and not later than `date`. */
export async function notRenewedSince<Edge extends Pick<EdgeEntry, 'renewedBlock'>>(
  edges: readonly Edge[],
  date: number,
  minedAt: (block: number) => Promise<number>,
): Promise<Edge[]> {
  const sorted = edges
    .filter(({ renewedBlock }) => renewedBlock !== undefined)
    .sort((a, b) => a.renewedBlock! - b.renewedBlock!)
  let [low, high] = [0, sorted.length]
  // Logs carry no time, so each step is a request. The oldest entry comes first, because it usually decides.
  for (let at = 0; low < high; at = (low + high) >> 1) {
    if ((await minedAt(sorted[at]!.renewedBlock!)) <= date) low = at + 1
    else high = at
  }
  return sorted.slice(0, low)
}
