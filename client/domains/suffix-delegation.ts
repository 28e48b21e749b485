// Name servers below the suffix work only while resolvers can find the suffix.

import { isPublicName, isServerOfSuffix } from '../../base/name-server-pair.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { parentFromEdge } from '../io/edge-dns.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

type Chain = Pick<OpenChain, 'addresses' | 'edges'>

const askedMax = 2
const timeoutMs = 5000

/** Returns what to do if `servers` are below a public suffix that its parent does not delegate. */
export async function undelegatedSuffix(
  { addresses: { suffix }, edges }: Chain,
  domain: string,
  servers: readonly NameServer[],
): Promise<string | undefined> {
  if (!isPublicName(suffix) || !servers.some(({ host }) => isServerOfSuffix(host, suffix))) return undefined
  // The glue of the domain that contains the suffix leads resolvers to both.
  if (suffix.endsWith(`.${domain}`)) return undefined
  const parents = await Promise.all(
    edges.slice(0, askedMax).map(edge => parentFromEdge(edge, suffix, timeoutMs)),
  )
  if (parents.find(Boolean)?.kind !== 'undelegated') return undefined
  return (
    `Public resolvers cannot find the edges' name servers yet, because ${suffix} is not delegated. First add ` +
    'the records that `inxt network delegation` prints.'
  )
}
