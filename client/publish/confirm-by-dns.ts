// Confirms a publication: queries each live edge over DNS until its answer contains the new CID.

import { edgeApi } from '../../base/api/edge.ts'
import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { poll } from '../../base/io/poll.ts'
import { types } from '../../resolver/wire/codes.ts'
import { askForShares } from '../checks/named-edges.ts'
import { queryEdge } from '../io/edge-dns.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { Delivery } from './store-copies.ts'

export interface Resolution {
  readonly address: string
  /** Time from the confirmed transaction to this edge's first answer with the new CID. */
  readonly resolvedMs: number
}

const checkMs = 1000
const timeoutMs = 1000
/** After this time, the other edges are asked whether DNS still names a late one. */
const lateMs = 5000
/** Wait for another operator's edge after most edges have answered. Probes take it out of DNS sooner. */
const otherOperatorsMs = 45_000

interface Change {
  /** Label of the site. */
  readonly name: string
  /** The expected answer, for errors. */
  readonly what: string
  readonly isPrivate: boolean
}

/**
 * Polls each edge until `isCurrent` returns true, and leaves out edges that fail meanwhile or that DNS does not name
 * for the site. `onWait` is called about every second, and may throw to end the wait. Fault publish/timeout with the
 * edges that answer otherwise at the deadline, net/unreachable if all edges fail, chain/unreachable if all
 * get no blocks.
 */
export function awaitEdges(
  { monitor, steps, deadlineMs }: Delivery,
  { name, what, isPrivate }: Change,
  isCurrent: (edge: NetworkEdge) => Promise<boolean>,
  onWait?: () => Promise<void>,
): Promise<Resolution[]> {
  const edges = monitor.live()
  const step = { title: 'every live edge answers with it', activity: 'waiting for the edges' }
  return steps.bar(step, edges.length, async advance => {
    const startedAt = performance.now()
    let checkedAt = startedAt
    const current: Resolution[] = []
    const isLate = ({ address }: NetworkEdge): boolean => !current.some(edge => edge.address === address)
    const giveUpLate = async (): Promise<void> => {
      const live = monitor.live()
      const waitedMs = performance.now() - startedAt
      if (current.length === 0 || waitedMs < lateMs) return
      const majorityMs = current[Math.floor(live.length / 2)]?.resolvedMs ?? waitedMs
      const isOverdue = !isPrivate && waitedMs - majorityMs > Math.min(otherOperatorsMs, deadlineMs / 2)
      const shares = await askForShares(live, name)
      for (const edge of live.filter(isLate))
        if (isOverdue || shares.get(edge.address) === 0) monitor.giveUp(edge)
    }
    const awaitEdge = async (edge: NetworkEdge): Promise<void> => {
      const rules = { withinMs: deadlineMs, pauseMs: 8, pauseMsMax: 30, signal: monitor.signalOf(edge) }
      const hasAnswered = await poll(rules, async () => {
        if (await isCurrent(edge).catch(withoutFault)) return true
        if (performance.now() >= checkedAt + checkMs) {
          checkedAt = performance.now()
          if (current.length === 0) monitor.requireBlocks()
          await onWait?.()
          await giveUpLate()
        }
        return false
      })
      if (hasAnswered)
        current.push({ address: edge.address, resolvedMs: Math.round(performance.now() - startedAt) })
      advance(1)
    }
    await Promise.all(edges.map(awaitEdge))
    const late = monitor.live().filter(isLate)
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

export async function hasReadChange(
  edge: NetworkEdge,
  site: string,
  { blockNumber, sequence }: { readonly blockNumber: number; readonly sequence: number },
): Promise<boolean> {
  const { chain } = await callEdge(edge, edgeApi.status, { timeoutMs })
  if (chain.namesFrom === undefined) return chain.height >= blockNumber
  // An edge whose endpoints lag reads no blocks. It takes the name from the P-Grid, or leaves DNS.
  return (await callEdge(edge, edgeApi.probe, { query: { site }, timeoutMs })).sequence >= sequence
}

/** The host itself always names its content, while `_dnslink` may be absent. */
export async function answersWithRoot(edge: NetworkEdge, host: string, root: string): Promise<boolean> {
  const records = await recordsAt(edge, host, types.TXT)
  const texts = records.flatMap(data => (data.kind === 'text' ? data.strings : []))
  return texts.some(text => fromUtf8(text) === `dnslink=/ipfs/${root}`)
}

export async function answersWithSerial(edge: NetworkEdge, zone: string, serial: number): Promise<boolean> {
  const records = await recordsAt(edge, zone, types.SOA)
  return records.some(data => data.kind === 'authority' && data.serial === serial)
}

async function recordsAt(edge: NetworkEdge, name: string, type: number) {
  const { answers } = await queryEdge(edge, name, type, timeoutMs)
  return answers.map(({ data }) => data)
}
