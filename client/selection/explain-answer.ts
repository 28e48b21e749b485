// Asks an edge which edges its DNS names for a client, and why not others.

import { edgeApi, type WhyResponse } from '../../base/api/edge.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { noEdgeAnswers } from '../edges/status.ts'
import type { Network, NetworkEdge } from '../network/network-profile.ts'

export interface ExplainRequest {
  /** Edges to query. The first that answers explains its choice. */
  readonly network: Pick<Network, 'edges'>
  /** A site or a host. */
  readonly name: string
  /** The IP address of a visitor or of its resolver. The default is that of this machine. */
  readonly client?: string | undefined
  /** The country of a visitor, such as JP, in place of `client`. */
  readonly country?: string | undefined
}

const timeoutMs = 5000

/** Explains the addresses in a DNS answer, with the reason for each edge. Faults: input/invalid, net/unreachable. */
export async function explainAnswer(
  request: ExplainRequest,
): Promise<{ edge: NetworkEdge; answer: Explanation }> {
  const {
    name,
    client,
    network: { edges },
  } = request
  if (client !== undefined && !isIpAddress(client))
    throw new Fault('input/invalid', `--client ${client}: this is not an IP address`, {
      hint: 'Use the address of a visitor or of its resolver, such as 198.51.100.7.',
    })
  const country = request.country?.toUpperCase()
  if (client !== undefined && country !== undefined)
    throw new Fault('input/invalid', '--client and --country cannot be combined')
  const ask = async (edge: NetworkEdge) => {
    const answer = await callEdge(edge, edgeApi.why, { query: { name, client, country }, timeoutMs })
    return { edge, answer }
  }
  return await askInTurn(edges, ask).catch(error => {
    throw isFault(error, 'net/unreachable') ? noEdgeAnswers(edges) : error
  })
}

export interface Explanation extends WhyResponse {}
