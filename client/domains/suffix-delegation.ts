// Name servers below the suffix work only while resolvers can find the suffix.

import { isPublicName, isServerOfSuffix } from '../../base/name-server-pair.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { parentFromEdge } from '../io/edge-dns.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

const askedMax = 2
const timeoutMs = 5000

/** Says why resolvers would not find `servers`, or why these need glue although the suffix is public. */
export async function nameServerWarning(
  { addresses: { suffix }, edges }: Pick<OpenChain, 'addresses' | 'edges'>,
  domain: string,
  servers: readonly NameServer[],
): Promise<string | undefined> {
  if (servers.length === 0 || !isPublicName(suffix)) return undefined
  if (!servers.some(({ host }) => isServerOfSuffix(host, suffix))) {
    return (
      'These name servers need glue, because an edge runs release 0.5.0 or earlier. They stay valid after its ' +
      `upgrade. From then on, domains can use name servers below ${suffix} instead.`
    )
  }
  // The glue of the domain that contains the suffix leads resolvers to both.
  if (suffix.endsWith(`.${domain}`)) return undefined
  const parents = await Promise.all(
    edges.slice(0, askedMax).map(edge => parentFromEdge(edge, suffix, timeoutMs)),
  )
  if (parents.find(Boolean)?.kind !== 'undelegated') return undefined
  return (
    `Public resolvers cannot find these name servers yet, because ${suffix} is not delegated. First add the ` +
    'records that `inxt network delegation` prints.'
  )
}
