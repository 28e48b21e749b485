// What the edges report, for all parts of the page. The reports of the last minutes are kept for the charts.

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import type { NetworkOverview } from '../../client/dashboard/edge-summaries.ts'
import { ask } from '../api.ts'
import { type Rates, ratesBetween, type Sample } from './request-rates.ts'

export interface NetworkState extends NetworkOverview {
  /** The oldest rates are first. The times are in ms since the epoch. */
  readonly history: readonly { readonly at: number; readonly rates: Rates }[]
}

const historyMax = 150

export const NetworkContext = createContext<NetworkState | undefined>(undefined)

export const useNetwork = (): NetworkState => useContext(NetworkContext)!

export function useNetworkState(pollMs: number): { network: NetworkState | undefined; problem: string } {
  const [network, setNetwork] = useState<NetworkState>()
  const [problem, setProblem] = useState('')
  useEffect(() => {
    let timer = 0
    let isOver = false
    let last: Sample | undefined
    const poll = async (): Promise<void> => {
      try {
        const sample = { overview: await ask<NetworkOverview>('/network'), at: performance.now() }
        const added = last === undefined ? [] : [{ at: Date.now(), rates: ratesBetween(last, sample) }]
        last = sample
        setNetwork(before => ({
          ...sample.overview,
          history: [...(before?.history ?? []), ...added].slice(-historyMax),
        }))
        setProblem('')
      } catch (error) {
        setProblem((error as Error).message)
      }
      if (!isOver) timer = window.setTimeout(poll, pollMs)
    }
    void poll()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [pollMs])
  return { network, problem }
}
