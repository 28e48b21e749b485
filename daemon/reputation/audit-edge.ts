// Requests blocks of an edge that it must have, as edges do for their readers, and verifies them.

import { isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { integerBelow } from '../../base/random.ts'
import { blockBytesMax, verifiedBlock } from '../../content/dag/block.ts'
import type { Gateway } from '../../content/fetch/gateway-interface.ts'
import { providerOf } from '../content/find-providers.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Overlay } from '../overlay/overlay.ts'
import type { Sample } from './audit-samples.ts'
import type { KeepEvidence } from './io/evidence-folder.ts'
import { evidenceOf, type Reputation } from './reputation.ts'

/** Results are exchanged soon after (overlay/reputation/audit-rounds.ts), and a slow edge must not delay them. */
const auditMsMax = 8_000

interface AuditorOptions {
  readonly meter: EdgeContext['meter']
  readonly gateway: Gateway
  readonly rttMs: Overlay['rttMs']
  readonly reputation: Pick<Reputation, 'observe'>
  readonly keepEvidence: KeepEvidence
  readonly signal: AbortSignal
}

export interface AuditRequest {
  readonly edge: LiveEdge
  readonly sample: Sample
  readonly requests: number
  /** This many requests run at the same time. */
  readonly concurrency: number
  /** Asks the edge to sign its responses, which takes both sides some time. */
  readonly isSigned: boolean
}

/** An audit ends at the first wrong block. */
export function createAuditor(options: AuditorOptions): (audit: AuditRequest) => Promise<void> {
  const { meter, gateway, rttMs, reputation, keepEvidence, signal } = options
  /** Returns whether the edge has not sent wrong data. */
  const request = async ({ edge, sample, isSigned }: AuditRequest): Promise<boolean> => {
    const cid = sample.cids[integerBelow(realRandom, sample.cids.length)]!
    let statement: string | undefined
    const wanted = {
      cid,
      root: sample.root,
      bytesMax: blockBytesMax,
      signal,
      ...(isSigned && { onStatement: (text: string) => void (statement = text) }),
    }
    meter.count('audits.requests')
    const bytes = await gateway.get(providerOf(edge, rttMs(edge.peer)), wanted).catch(withoutFault)
    if (bytes === undefined) return true
    try {
      verifiedBlock(cid, bytes)
      reputation.observe(edge.peer, evidenceOf.delivered)
      return true
    } catch (error) {
      if (!isFault(error, 'content/mismatch')) throw error
      reputation.observe(edge.peer, evidenceOf.mismatched)
      if (statement !== undefined) await keepEvidence(edge, cid, bytes, statement)
      return false
    }
  }
  return async audit => {
    const endsAt = realClock.now() + auditMsMax
    let left = audit.requests
    const run = async (): Promise<void> => {
      while (left-- > 0 && !signal.aborted && realClock.now() < endsAt) if (!(await request(audit))) left = 0
    }
    await Promise.all(Array.from({ length: audit.concurrency }, run))
  }
}
