// Asks an edge to continue a key-value store without its majority.

import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { requireRight } from '../../../client/access/rights.ts'
import { admittedEdges } from '../../../client/edges/edges-of-site.ts'
import { labelOf, requireYes } from '../../../client/operations/signed-request.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { recoveryText, storeApi } from '../api/recovery.ts'

const timeoutMs = 60_000

/**
 * Continues a key-value store whose majority of edges will not return, if `ask` agrees. The missing edges must stay
 * off. Faults: input/declined, access/denied, net/unreachable.
 */
export async function recoverStore(request: SiteRequest): Promise<'intact' | 'recovered' | 'emptied'> {
  const name = await labelOf(request.site)
  await requireYes(request, `Discard what only the missing edges of ${name} have stored?`)
  const { edges: live } = request.network
  await using chain = await openChainOf(request, live)
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'manage', name)
  const { zonehash } = await readName(chain.reader, chain.addresses, name)
  const { edges } = await admittedEdges(chain, live, name, cidOf(zonehash))
  const edge = edges.flatMap(
    ({ addresses }) => live.find(({ address }) => addresses.includes(address)) ?? [],
  )[0]
  if (edge === undefined) throw new Fault('net/unreachable', `no edge of ${name} answers`)
  const at = Date.now()
  const signature = await wallet.sign(recoveryText(networkIdOf(chain.addresses), name, edge.address, at))
  const { outcome } = await callEdge(edge, storeApi.recover, {
    params: { name },
    body: { at, signature },
    timeoutMs,
  })
  return outcome
}
