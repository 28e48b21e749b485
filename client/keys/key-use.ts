// When keys were last used at the edges. Their use in transactions is on the chain.

import { type Fault, isFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { allSites, type GrantHolder, keyUseRoot } from '../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { type Signer, signedGrant } from '../access/signed-grant.ts'

export interface KeyUseRequest {
  readonly wallet: Signer
  /** The edges and the holder come from `PrivateEdges`. */
  readonly edges: readonly EdgeEndpoint[]
  readonly holder: GrantHolder | undefined
  /** System time in ms. */
  readonly now: number
  /** Called for each edge that did not answer. A key may have been used there more recently. */
  readonly onMissing?: (address: string, why: string) => void
}

/** Longer than the expected clock skew. */
const grantMs = 10 * 60_000
const timeoutMs = 8000

/**
 * Maps the address of each key, in lower case, to the time of its last use for a site or a domain of the wallet or of
 * its teams. Throws the Fault of the first edge if none answers.
 */
export async function lastUses(request: KeyUseRequest): Promise<Map<string, number>> {
  const { wallet, edges, holder, now, onMissing } = request
  const terms = { name: allSites, root: keyUseRoot, untilAt: now + grantMs, holder }
  const authorization = await signedGrant(wallet, terms)
  const last = new Map<string, number>()
  const missing: { readonly address: string; readonly fault: Fault }[] = []
  const ask = async (edge: EdgeEndpoint): Promise<void> => {
    try {
      const { uses } = await callEdge(edge, publisherApi.keyUses, { authorization, timeoutMs })
      // The clock of an edge may be ahead.
      for (const { key, at } of uses) last.set(key, Math.max(last.get(key) ?? 0, Math.min(at, now)))
    } catch (fault) {
      if (!isFault(fault)) throw fault
      missing.push({ address: edge.address, fault })
    }
  }
  await Promise.all(edges.map(ask))
  if (missing.length > 0 && missing.length === edges.length) throw missing[0]!.fault
  for (const { address, fault } of missing) onMissing?.(address, fault.message)
  return last
}
