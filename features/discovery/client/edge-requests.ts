// The requests of the commands for services to edges.

import type { QueryOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { askInTurn } from '../../../client/edges/ask-in-turn.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { whenRegistered } from '../../../client/publish/await-registration.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { discoveryApi, type ServicesResponse } from '../api.ts'
import { recordText } from '../service/record-text.ts'

const timeoutMs = 3000

export type ServicesQuery = Partial<QueryOf<typeof discoveryApi.services>>

export interface NearestEdge {
  readonly edge: NetworkEdge
  readonly answer: ServicesResponse
}

/** `domain` is below the suffix: `lab.mysite`. Faults of `callEdge`. */
export function readServices(
  edge: NetworkEdge,
  domain: string,
  query: ServicesQuery = {},
  request: { readonly timeoutMs?: number } = { timeoutMs },
): Promise<ServicesResponse> {
  return callEdge(edge, discoveryApi.services, { ...request, params: { domain }, query })
}

/** The edge that answers first. Fault net/unreachable. */
export async function nearestEdge(
  edges: readonly NetworkEdge[],
  domain: string,
  query: ServicesQuery = {},
): Promise<NearestEdge> {
  const asked = edges.map(async edge => ({ edge, answer: await readServices(edge, domain, query) }))
  return Promise.any(asked).catch(({ errors }: AggregateError) => {
    throw errors[0] ?? new Fault('net/unreachable', 'the network has no edges')
  })
}

/**
 * Sends a record to the first edge that can be reached. Returns the number of nodes that store it. `isNewName` waits
 * until the edge has read the block in which the name was registered.
 */
export async function sendRecord(
  edges: readonly EdgeEndpoint[],
  record: SignedRecord,
  isNewName = false,
): Promise<number> {
  const body = { records: [recordText(record)] }
  return await askInTurn(edges, async edge => {
    const send = () => callEdge(edge, discoveryApi.register, { body })
    return (await (isNewName ? whenRegistered(send) : send())).storedBy ?? 0
  })
}
