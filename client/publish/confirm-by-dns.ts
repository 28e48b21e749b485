// Confirms a publication: queries each live edge over DNS until its answer contains the new root.

import { edgeApi } from '../../base/api/edge.ts'
import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import type { EdgeMonitor } from '../io/edge-monitor.ts'
import type { NetworkEdge } from '../network-profile.ts'
import type { Steps } from '../progress.ts'

export interface Resolution {
  readonly address: string
  /** It counts from the confirmed transaction to the first answer of this edge with the new root. */
  readonly resolvedMs: number
}

export interface Confirmation {
  readonly monitor: EdgeMonitor
  readonly deadlineMs: number
  /** The error message names this as the expected answer. */
  readonly what: string
}

const checkMs = 1000

/**
 * Polls each edge until its DNS answer for `host` names `root`. `onWait` is called about every second, and may throw to
 * end the wait. Fault publish/timeout.
 */
export function awaitRoot(
  { onWait, ...confirmation }: Omit<Confirmation, 'what'> & { readonly onWait: () => Promise<void> },
  { host, root }: { readonly host: string; readonly root: string },
  steps: Steps,
): Promise<Resolution[]> {
  let checkedAt = performance.now()
  const isCurrent = async (edge: NetworkEdge): Promise<boolean> => {
    if (await answersWithRoot(edge, host, root)) return true
    if (performance.now() < checkedAt + checkMs) return false
    checkedAt = performance.now()
    await onWait()
    return false
  }
  return awaitEdges({ ...confirmation, what: root }, isCurrent, steps)
}

/**
 * Polls each edge until `isCurrent` returns true, and leaves out edges that fail meanwhile. Fault publish/timeout with
 * the edges that answer otherwise at the deadline, net/unreachable if all edges fail.
 */
export async function awaitEdges(
  { monitor, deadlineMs, what }: Confirmation,
  isCurrent: (edge: NetworkEdge) => Promise<boolean>,
  steps: Steps,
): Promise<Resolution[]> {
  const edges = monitor.live()
  return steps.bar('every live edge answers with it', edges.length, async advance => {
    const startedAt = performance.now()
    const current: Resolution[] = []
    const awaitEdge = async (edge: NetworkEdge): Promise<void> => {
      const { address } = edge
      const failed = monitor.signalOf(edge)
      while (!failed.aborted && performance.now() < startedAt + deadlineMs) {
        if (await isCurrent(edge)) {
          current.push({ address, resolvedMs: Math.round(performance.now() - startedAt) })
          break
        }
        await delay(30)
      }
      advance(1)
    }
    await Promise.all(edges.map(awaitEdge))
    const late = monitor.live().filter(({ address }) => !current.some(edge => edge.address === address))
    if (late.length === 0 && current.length > 0)
      return current.sort((a, b) => a.address.localeCompare(b.address, 'en', { numeric: true }))
    if (late.length === 0) throw new Fault('net/unreachable', 'no edge answers any more')
    const names = late.map(({ address }) => address).join(', ')
    throw new Fault(
      'publish/timeout',
      `after ${deadlineMs / 1000} s some edges do not answer with ${what} yet: ${names}`,
    )
  })
}

/** Polls each edge until it has read the chain up to a block. */
export function awaitBlock(
  confirmation: Confirmation,
  blockNumber: number,
  steps: Steps,
): Promise<Resolution[]> {
  const hasSeen = async (edge: NetworkEdge): Promise<boolean> => {
    try {
      const { chain } = await callEdge(edge, edgeApi.status, { timeoutMs: 1000 })
      return chain.height >= blockNumber
    } catch (error) {
      if (isFault(error)) return false
      throw error
    }
  }
  return awaitEdges(confirmation, hasSeen, steps)
}

async function answersWithRoot(edge: NetworkEdge, host: string, root: string): Promise<boolean> {
  try {
    const question = {
      server: edge.address,
      port: edge.dnsPort,
      name: `_dnslink.${host}`,
      timeoutMs: 1000,
    }
    const { answers } = await queryDns({ ...question, type: types.TXT })
    const texts = answers.flatMap(({ data }) => (data.kind === 'text' ? data.strings : []))
    return texts.some(text => fromUtf8(text) === `dnslink=/ipfs/${root}`)
  } catch (error) {
    if (isFault(error)) return false
    throw error
  }
}
