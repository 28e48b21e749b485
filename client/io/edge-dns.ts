// Asks the name server of an edge. Where this machine cannot use port 53, the edge's API gives the same answer.

import { transportApi } from '../../base/api/transport.ts'
import { fromHex } from '../../base/bytes.ts'
import { boundedCache } from '../../base/cache-bound.ts'
import { isFault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { proxyFor } from '../../base/io/https-proxy.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { decodeMessage, type Message } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'

/** Addresses whose DNS port recently timed out. */
const silent = boundedCache<string, true>(10_000, { ttl: 60_000 })

/** Throws a Fault if neither way gives an answer. */
export function queryEdge(
  edge: EdgeEndpoint & { readonly dnsPort: number },
  name: string,
  type: number,
  timeoutMs: number,
): Promise<Message> {
  const { address, dnsPort } = edge
  const overDns = (): Promise<Message> =>
    queryDns({ server: address, port: dnsPort, name, type, timeoutMs }).catch(error => {
      silent.set(address, true)
      throw error
    })
  const overApi = async (): Promise<Message> => {
    const { message } = await callEdge(edge, transportApi.dns, { query: { name, type }, timeoutMs })
    return decodeMessage(Buffer.from(message, 'base64url'))
  }
  const prefersApi = silent.has(address) || proxyFor(address, 443) !== undefined
  return askInTurn(prefersApi ? [overApi, overDns] : [overDns, overApi], ask => ask(), isFault)
}

/** Lets an edge read the delegation of a zone. Returns undefined if it cannot. */
export async function parentFromEdge(
  edge: EdgeEndpoint,
  domain: string,
  timeoutMs: number,
): Promise<LookupResult | undefined> {
  const told = await callEdge(edge, domainApi.delegation, { params: { domain }, timeoutMs }).catch(
    withoutFault,
  )
  if (!told?.isClear) return undefined
  if (told.hosts.length === 0) return { kind: 'undelegated' }
  const hosts = told.hosts.map(({ host, addresses, glue }) => ({
    name: parseName(host),
    addresses: glue ?? addresses,
  }))
  return { kind: 'delegated', hosts, ttlS: 0, ds: told.ds.map(text => fromHex(text)!) }
}
