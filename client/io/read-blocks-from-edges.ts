// Reads single blocks from edges, which are not trusted: a block counts only if it has the requested hash.

import { setMaxListeners } from 'node:events'
import { buffer } from 'node:stream/consumers'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { type EdgeEndpoint, requestEdge } from '../../base/io/edge-client.ts'
import { createHttpClient, type HttpResponse } from '../../base/io/http-client.ts'
import { proofHeaders } from '../../base/io/key-proofs.ts'
import { blockBytesMax } from '../../content/dag/block.ts'
import { formatCid, inlineBytes, verifies } from '../../content/dag/cid.ts'
import { readFile } from '../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { grantLifeMsMax } from '../../registry-contract/signed/upload-grant.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { actsAsMember, wayAsMember } from './as-member.ts'

export interface BlockReader extends Disposable {
  /** Fault content/missing if no edge sends the block, access/denied if a team keeps it to itself. */
  readonly get: GetBlock
}

const connectionsMax = 8
const recentBlocksMax = 16
const totalMs = 20_000

/** An edge has refused the date of the grant, which says nothing about the block or the caller's rights. */
export class ClocksDiffer extends Fault {
  constructor() {
    super('access/denied', 'the clocks of this machine and of an edge differ', {
      hint: 'Compare `date -u` on both, and correct the clock that is wrong.',
    })
  }
}

/** Without `chain`, a team sends only the blocks of public versions, zones and applications. */
export function readBlocksFrom(edges: readonly EdgeEndpoint[], chain?: OpenChain): BlockReader {
  const client = createHttpClient({ connectionsMax })
  const closed = new AbortController()
  setMaxListeners(0, closed.signal)
  /** After a refusal, all requests have the grant: the blocks of a version come together. */
  let needsGrant = chain !== undefined && actsAsMember(chain)
  const send = async (edge: EdgeEndpoint, target: string, hasGrant = needsGrant): Promise<HttpResponse> => {
    const way = hasGrant && chain ? await wayAsMember(chain, edge) : undefined
    // The process of a dashboard has the key of its edge, which must not open more than the visitor's wallet does.
    const showsKeys = hasGrant || chain === undefined
    const headers = {
      ...(showsKeys && (await proofHeaders(way?.edge ?? edge))),
      ...(way && { authorization: way.authorization }),
    }
    const answer = await requestEdge(
      way?.edge ?? edge,
      target,
      { headers, bytesMax: blockBytesMax, totalMs, signal: closed.signal },
      client,
    )
    if (answer.status !== 403 || hasGrant) return answer
    needsGrant = true
    return send(edge, target)
  }
  /** The edge that had the last block is queried first. */
  let first = 0
  const ask = async (
    edge: EdgeEndpoint,
    cid: CID,
  ): Promise<Uint8Array | 'refused' | 'clock' | 'lacking' | undefined> => {
    const answer = await send(edge, `/ipfs/${formatCid(cid)}?format=raw`).catch(() => undefined)
    if (answer === undefined) return undefined
    if (answer.status === 200 && answer.body !== undefined && verifies(cid, answer.body)) return answer.body
    if (answer.status !== 403) return 'lacking'
    const skewMs = Math.abs(Date.parse(answer.headers.date ?? '') - Date.now())
    return skewMs > grantLifeMsMax / 2 ? 'clock' : 'refused'
  }
  return {
    get: rememberRecent(async cid => {
      const inline = inlineBytes(cid)
      if (inline !== undefined) return inline
      const failures = new Set<string>()
      for (let i = 0; i < edges.length; i++) {
        const index = (first + i) % edges.length
        const bytes = await ask(edges[index]!, cid)
        if (typeof bytes === 'string') failures.add(bytes)
        if (typeof bytes !== 'object') continue
        first = index
        return bytes
      }
      if (failures.has('clock') && failures.size === 1) throw new ClocksDiffer()
      if (failures.has('refused') && !failures.has('lacking'))
        throw new Fault(
          'access/denied',
          `the edges give the block ${formatCid(cid)} only to their team, if they have it`,
          {
            hint: 'Use a key with a right to its site. An API token also needs the scope "previews" or "publish".',
          },
        )
      throw new Fault('content/missing', `no edge stores the block ${formatCid(cid)}`)
    }),
    [Symbol.dispose]() {
      closed.abort()
      client.close()
    },
  }
}

/** Each path begins with the same few blocks. */
function rememberRecent(get: GetBlock): GetBlock {
  const blocks = new LRUCache<string, Promise<Uint8Array>>({ max: recentBlocksMax })
  return cid => {
    const key = formatCid(cid)
    const known = blocks.get(key)
    if (known !== undefined) return known
    const reading = get(cid)
    blocks.set(key, reading)
    // A missing block may be uploaded later.
    reading.catch(() => blocks.delete(key))
    return reading
  }
}

/** Returns undefined if the site has no such file. Faults: bytes/too-large, and those of `get`. */
export async function readSiteFile(
  get: GetBlock,
  root: CID,
  path: string,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  const found = await resolvePath(get, root, path)
  if (found.kind !== 'file') return undefined
  if (found.sizeBytes > bytesMax)
    throw new Fault('bytes/too-large', `${path} has more than ${bytesMax} bytes`)
  return buffer(readFile({ get, cid: found.cid }))
}
