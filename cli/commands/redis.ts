// `inxt redis`: the addresses under which programs use the values of a site by the Redis protocol.

import { edgeApi } from '../../base/api/edge.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { RedisAccess } from '../../client/dashboard/command-results.ts'
import { readAdmission } from '../../client/edges-of-site.ts'
import { PrivateEdges, type ProvenEdge } from '../../client/io/private-edges.ts'
import { nextGeneration, readGeneration } from '../../client/key-generation.ts'
import type { NetworkEdge } from '../../client/network-profile.ts'
import { cidOf } from '../../client/publish/point-name.ts'
import { requireRight } from '../../client/rights.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { encodePassword, passwordText } from '../../services/key-value/redis-password.ts'
import { sendConfirmed } from '../cost-confirmation.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'
import { recoverStore } from './recover-store.ts'

interface RedisOptions extends AccountOptions {
  json: boolean
  yes: boolean
  days: number
  tls: boolean
  revoke: boolean
  recover: boolean
}

interface RedisEdge extends ProvenEdge {
  readonly address: string
  readonly port: number
}

const daysMax = 365
const dayS = 86_400

export async function redis(typed: string | undefined, options: RedisOptions): Promise<void> {
  if (options.days < 1 || options.days > daysMax)
    throw new Fault('input/invalid', `--days must be from 1 to ${daysMax}, not ${options.days}`)
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  if (options.revoke) return await revoke(chain, name, options)
  if (options.recover) return await recoverStore(chain, name, options)
  const { edges: live, suffix } = await findEdges(options)
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'values', name)
  const { zonehash } = await readName(chain.reader, chain.addresses, name)
  const isAdmitted = await readAdmission(live, name, `${name}.${suffix}`, cidOf(zonehash))
  const admitted = live.filter(({ address }) => isAdmitted?.({ addresses: [address] }) ?? true)
  const edges = await redisEdges(chain, admitted)
  const generation = await readGeneration(chain, name, generationKey)
  const untilAt = 1000 * (Math.floor(Date.now() / 1000) + options.days * dayS)
  const urlFor = async (authority: string, receivers: readonly RedisEdge[]): Promise<string> => {
    const edge = options.tls ? undefined : receivers[0]!.peer
    const binding = { network: networkIdOf(chain.addresses), edge, generation }
    const terms = {
      name,
      untilAt,
      binding: receivers.some(one => one.isEarlier) && generation === 0 ? undefined : binding,
    }
    const password = encodePassword(terms, await wallet.sign(passwordText(terms)))
    return `${options.tls ? 'rediss' : 'redis'}://${name}:${password}@${authority}`
  }
  // The certificates of edges name the site, so an encrypted address leads to any admitted edge.
  const byAuthority = Map.groupBy(
    edges,
    ({ address, port }) => `${options.tls ? `${name}.${suffix}` : address}:${port}`,
  )
  const urls: string[] = []
  for (const [authority, receivers] of byAuthority) urls.push(await urlFor(authority, receivers))
  if (options.json)
    return printJson({ name, until: new Date(untilAt).toISOString(), urls } satisfies RedisAccess)
  const terminal = createTerminal()
  for (const url of urls) terminal.line(url)
  if (admitted.length === 2)
    printWarning(`${name} has two edges, so its store stops while one of them is down`)
}

/** Returns the edges that accept Redis clients and have proved their key. Fault net/unreachable if there is none. */
async function redisEdges(chain: OpenChain, admitted: readonly NetworkEdge[]): Promise<RedisEdge[]> {
  await using channel = await PrivateEdges.open(chain)
  const ask = async (edge: NetworkEdge): Promise<RedisEdge | undefined> => {
    const { redisPort: port } = await callEdge(edge, edgeApi.status, { timeoutMs: 10_000 })
    return port ? { ...(await channel.prove(edge)), address: edge.address, port } : undefined
  }
  const edges = (await Promise.all(admitted.map(edge => ask(edge).catch(withoutFault)))).flatMap(
    one => one ?? [],
  )
  if (edges.length > 0) return edges
  throw new Fault('net/unreachable', 'no edge of this site accepts Redis clients', {
    hint: 'Operators switch it on with the setting redis.port. The command also needs the overlay port of the edge.',
  })
}

async function revoke(chain: OpenChain, name: string, options: RedisOptions): Promise<void> {
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'manage', name)
  const { generation, call } = await nextGeneration(chain, name, generationKey)
  await sendConfirmed(wallet, `revoke all Redis passwords of ${name}`, call, options)
  if (options.json) return printJson({ name, generation })
  const terminal = createTerminal()
  terminal.line(`\n  Within a minute, edges refuse every password of ${name} that was made until now.`)
  terminal.line('  Edges of an earlier version accept them until they expire.\n')
}
