// What the edges report, for all parts of the page. The reports of the last minutes are kept for the charts.

import { createContext } from 'preact'
import { useContext, useMemo, useRef } from 'preact/hooks'
import type { NetworkOverview } from '../../overviews/edge-summaries.ts'
import { useAnswer } from '../use-polling.tsx'
import { type Rates, ratesBetween, type Sample } from './request-rates.ts'

export interface NetworkState extends NetworkOverview {
  readonly readAt: number
  /** Oldest first; `at` is in ms since the epoch. */
  readonly history: readonly { readonly at: number; readonly rates: Rates }[]
}

const historyMax = 150

export const NetworkContext = createContext<NetworkState | undefined>(undefined)

export const useNetwork = (): NetworkState => useContext(NetworkContext)!

export function useNetworkState(
  pollMs: number,
  isWanted: boolean,
): { network: NetworkState | undefined; problem: Error | string; retry: () => void } {
  const { answer: overview, ...failure } = useAnswer<NetworkOverview>(
    '/network',
    isWanted ? '' : undefined,
    0,
    pollMs,
  )
  const last = useRef<Sample & Pick<NetworkState, 'history'> & { readonly pollMs: number }>(undefined)
  const network = useMemo(() => {
    if (overview === undefined) return undefined
    const sample = { overview, at: performance.now() }
    const before = last.current
    // A new interval asks at once, so that sample may be too close to the last one for a rate.
    const added = before?.pollMs === pollMs ? [{ at: Date.now(), rates: ratesBetween(before, sample) }] : []
    const history = [...(before?.history ?? []), ...added].slice(-historyMax)
    last.current = { ...sample, history, pollMs }
    return { ...overview, history, readAt: Date.now() }
  }, [overview])
  return { ...failure, network }
}
