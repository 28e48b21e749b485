// Requests blocks of an edge that it must have, as edges do for their visitors, and verifies them.
//
// An audit walks from the root of a site along random links to a leaf. So it can reach every block, and the auditor
// needs no copy of the site.

import type { CID } from 'multiformats/cid'
import { isFault, unlessFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { integerBelow, type Random } from '../../base/random.ts'
import { blockBytesMax, verifiedBlock } from '../../content/dag/block.ts'
import { decodeNode, type Link } from '../../content/dag/decode-node.ts'
import type { Gateway } from '../../content/fetch/gateway-interface.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import { providerOf } from '../content/find-providers.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { KeepEvidence } from './io/evidence-folder.ts'
import { evidenceOf, type Reputation } from './reputation.ts'

/** Results are exchanged soon after (overlay/reputation/audit-rounds.ts), and a slow edge must not delay them. */
const auditMsMax = 8_000
/** HTTP fields and TCP packets of one request and its response. */
const overheadBytes = 1200
/** Most steps choose among small blocks, which give more samples for the same traffic. */
const smallBytes = 64 * 1024
const smallShare = 0.75
/** Limits of a walk, so that a hostile DAG cannot take the budget of days. */
const depthMax = 32
const overdraftBytes = 512 * 1024

interface AuditorOptions {
  readonly meter: EdgeContext['meter']
  readonly gateway: Gateway
  readonly rttMs: Overlay['rttMs']
  readonly reputation: Pick<Reputation, 'observe'>
  readonly keepEvidence: KeepEvidence
  readonly random: Random
  readonly signal: AbortSignal
}

export interface AuditRequest {
  readonly edge: LiveEdge
  readonly root: CID
  /** Limits after which no further walk begins. */
  readonly requests: number
  readonly bytes: number
  /** Number of walks at the same time. */
  readonly concurrency: number
  /** Asks the edge to sign its responses, which takes both sides some time. */
  readonly isSigned: boolean
  readonly isRootOnly?: boolean
}

/** An audit ends at the first wrong block, and resolves to its traffic in bytes. */
export function createAuditor(options: AuditorOptions): (audit: AuditRequest) => Promise<number> {
  const { meter, gateway, rttMs, reputation, keepEvidence, random, signal } = options
  const request = async ({ edge, root, isSigned }: AuditRequest, cid: CID) => {
    let statement: string | undefined
    const signing = isSigned && { onStatement: (text: string) => void (statement = text) }
    let bytes: Uint8Array = new Uint8Array()
    try {
      const wanted = { cid, root, bytesMax: blockBytesMax, signal, ...signing }
      bytes = await gateway.get(providerOf(edge, rttMs(edge.peer)), wanted)
      verifiedBlock(cid, bytes)
      return { outcome: 'delivered', bytes } as const
    } catch (error) {
      if (!isFault(error)) throw error
      if (error.code !== 'content/mismatch')
        return { outcome: error.code === 'net/unreachable' ? 'failed' : 'missing', bytes } as const
      return { outcome: 'mismatched', bytes, statement } as const
    }
  }
  return async audit => {
    const endsAt = realClock.now() + auditMsMax
    const known = new Map<CID, readonly Link[]>()
    let requests = 0
    let spentBytes = 0
    let hasFailed = false
    const isOver = (): boolean => hasFailed || signal.aborted || realClock.now() >= endsAt
    const read = async (cid: CID): Promise<readonly Link[]> => {
      requests++
      const { outcome, bytes, statement } = await request(audit, cid)
      spentBytes += bytes.length + overheadBytes
      reputation.observe(audit.edge.peer, evidenceOf[outcome])
      // An accused edge could otherwise end its audit by dropping one request.
      hasFailed ||= outcome === 'mismatched' || (outcome === 'failed' && !audit.isSigned)
      if (statement !== undefined) await keepEvidence(audit.edge, cid, bytes, statement)
      const links = outcome === 'delivered' && !audit.isRootOnly ? linksOf(cid, bytes) : []
      if (links.length > 0) known.set(cid, links)
      return links
    }
    const run = async (): Promise<void> => {
      while (!isOver() && requests < audit.requests && spentBytes < audit.bytes) {
        let cid: CID | undefined = audit.root
        for (let depth = 0; cid !== undefined && !isOver(); depth++) {
          if (depth === depthMax || spentBytes > audit.bytes + overdraftBytes) return
          cid = someLink(random, known.get(cid) ?? (await read(cid)))
        }
      }
    }
    await Promise.all(Array.from({ length: audit.concurrency }, run))
    meter.count('audits.requests', requests)
    meter.count('audits.bytes', spentBytes)
    return spentBytes
  }
}

function someLink(random: Random, links: readonly Link[]): CID | undefined {
  const small = random.next() < smallShare ? links.filter(({ totalBytes }) => totalBytes <= smallBytes) : []
  const among = small.length > 0 ? small : links
  return among.length === 0 ? undefined : among[integerBelow(random, among.length)]!.cid
}

/** A malformed node with the right hash is the fault of the site's owner. */
function linksOf(cid: CID, bytes: Uint8Array): readonly Link[] {
  return unlessFault(() => decodeNode(cid, bytes).links) ?? []
}
