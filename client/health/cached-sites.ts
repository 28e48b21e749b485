// Finds out which sites with a dead origin still have their start page in the cache of an edge.

import { type EdgeEndpoint, requestEdge } from '../../base/io/edge-client.ts'
import { smokeTestAgent } from '../../edge/sites/smoke-test-paths.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

const sitesMax = 10
const hostsMax = 3
const totalMs = 3000

/** Faults of the chain. */
export async function findCachedSites(
  { rpc, addresses }: OpenChain,
  edge: EdgeEndpoint,
  sites: readonly string[],
): Promise<string[]> {
  if (sites.length === 0) return []
  const team = await readTeam(rpc, addresses)
  const isCached = async (site: string): Promise<boolean> => {
    const claims = team?.claims().filter(claim => claim.site === team.nodeOf(site)) ?? []
    const hosts = [`${site}.${addresses.suffix}`, ...claims.flatMap(({ name }) => [name, `www.${name}`])]
    return (await Promise.all(hosts.slice(0, hostsMax).flatMap(host => askBothWays(edge, host)))).includes(
      true,
    )
  }
  const asked = [...new Set(sites)].slice(0, sitesMax)
  const answers = await Promise.all(asked.map(isCached))
  return asked.filter((_, i) => answers[i])
}

/** The scheme, host and port of the visitor are part of the cache key. */
function askBothWays(edge: EdgeEndpoint, host: string): Promise<boolean>[] {
  const { address, httpPort, httpsPort } = edge
  const plain = hasCopy({ address, httpPort }, httpPort === 80 ? host : `${host}:${httpPort}`)
  return httpsPort ? [plain, hasCopy(edge, httpsPort === 443 ? host : `${host}:${httpsPort}`)] : [plain]
}

/** The last member of Cache-Status (RFC 9211) is the edge's. */
async function hasCopy(edge: EdgeEndpoint, host: string): Promise<boolean> {
  const headers = {
    host,
    accept: 'text/html,*/*',
    'accept-encoding': 'gzip, deflate, br, zstd',
    'user-agent': smokeTestAgent,
  }
  const response = await requestEdge(edge, '/', { method: 'HEAD', headers, bytesMax: 0, totalMs }).catch(
    () => undefined,
  )
  if (response === undefined || response.status >= 300) return false
  return /inxt; (hit|fwd=stale)[^,]*$/.test(`${response.headers['cache-status']}`)
}
