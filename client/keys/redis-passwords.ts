// The passwords with which programs use the values of a site by the Redis protocol. Each is a signature.

import { edgeApi } from '../../base/api/edge.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { encodePassword, passwordText } from '../../registry-contract/signed/redis-password.ts'
import { requireRight } from '../access/rights.ts'
import { readAdmission } from '../edges/edges-of-site.ts'
import { listEdges } from '../edges/registry-from-edges.ts'
import { PrivateEdges, type ProvenEdge } from '../io/private-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { labelOf, type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { cidOf } from '../publish/point-name.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireTrust } from '../trust/require-trust.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { sendWithConsent } from '../wallet/cost-consent.ts'
import { nextGeneration, readGeneration } from './key-generation.ts'

export interface RedisRequest extends SignedRequest {
  readonly site: string
  /** Validity of the passwords in days: 90 by default, 365 at most. */
  readonly days?: number
  /** Return TLS URLs, which name the site instead of an edge. */
  readonly tls?: boolean
}

export interface RedisAccess {
  /** Connection URLs, each with a password. Any one is enough. */
  readonly urls: readonly string[]
  /** Expiry of the passwords, in ms since the epoch. */
  readonly untilAt: number
  /** The number of edges of the site. With two, its store stops while one of them is down. */
  readonly edgeCount: number
}

interface RedisEdge extends ProvenEdge {
  readonly address: string
  readonly port: number
}

const daysMax = 365
const dayS = 86_400

/** Signs passwords for Redis clients. They are stored nowhere. Faults: input/invalid, access/denied, net/*. */
export async function createRedisAccess(request: RedisRequest): Promise<RedisAccess> {
  const { days = 90, tls = false } = request
  if (days < 1 || days > daysMax)
    throw new Fault('input/invalid', `a password lasts from 1 to ${daysMax} days, not ${days}`)
  const name = await labelOf(request.site)
  const { edges: live, suffix } = request.network
  await using chain = await openChainOf(request, live)
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'values', name)
  const { zonehash } = await readName(chain.reader, chain.addresses, name)
  await requireTrust(chain, request, name)
  const isAdmitted = await readAdmission(chain, live, name, cidOf(zonehash))
  const entries = isAdmitted && (await listEdges(chain)).filter(isAdmitted)
  const admitted = live.filter(
    edge => entries?.some(({ addresses }) => addresses.includes(edge.address)) ?? true,
  )
  const edges = await redisEdges(
    chain,
    admitted,
    entries?.map(({ peerKey }) => peerKey),
  )
  const generation = await readGeneration(chain, name, generationKey)
  const untilAt = 1000 * (Math.floor(Date.now() / 1000) + days * dayS)
  const urlFor = async (authority: string, receivers: readonly RedisEdge[]): Promise<string> => {
    const edge = tls ? undefined : receivers[0]!.peer
    const binding = { network: networkIdOf(chain.addresses), edge, generation }
    const terms = { name, untilAt, binding }
    const password = encodePassword(terms, await wallet.sign(passwordText(terms)))
    return `${tls ? 'rediss' : 'redis'}://${name}:${password}@${authority}`
  }
  // The certificates of edges name the site, so an encrypted address leads to any admitted edge.
  const byAuthority = Map.groupBy(
    edges,
    ({ address, port }) => `${tls ? `${name}.${suffix}` : address}:${port}`,
  )
  const urls: string[] = []
  for (const [authority, receivers] of byAuthority) urls.push(await urlFor(authority, receivers))
  return { urls, untilAt, edgeCount: admitted.length }
}

/** Returns the edges that accept Redis clients and have proved their key. Fault net/unreachable if there is none. */
async function redisEdges(
  chain: OpenChain,
  admitted: readonly NetworkEdge[],
  keys: readonly string[] | undefined,
): Promise<RedisEdge[]> {
  const channel = await PrivateEdges.open(chain)
  const ask = async (edge: NetworkEdge): Promise<RedisEdge | undefined> => {
    const { redisPort: port } = await callEdge(edge, edgeApi.status, { timeoutMs: 10_000 })
    return port ? { ...(await channel.prove({ ...edge, keys })), address: edge.address, port } : undefined
  }
  const asked = admitted.map(ask)
  const edges = (await Promise.all(asked.map(one => one.catch(withoutFault)))).flatMap(one => one ?? [])
  if (edges.length > 0) return edges
  // An unreachable edge may accept Redis clients, so its error comes first.
  await Promise.all(asked)
  throw new Fault('net/unreachable', 'no edge of this site accepts Redis clients', {
    hint: 'Operators switch it on with the setting redis.port.',
  })
}

/** Revokes all existing Redis passwords of a site. Faults: access/denied, wallet/*, chain/*. */
export async function revokeRedisAccess(
  request: SignedRequest & { readonly site: string },
): Promise<{ readonly generation: number }> {
  const name = await labelOf(request.site)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, 'manage', name)
    const { generation, call } = await nextGeneration(chain, name, generationKey)
    await sendWithConsent(request, wallet, `revoke all Redis passwords of ${name}`, call)
    return { generation }
  })
}
