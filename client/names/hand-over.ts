// Offers the data of a site to the account that will own its name next.

import { mapConcurrently } from '../../base/concurrency/map-concurrently.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, endpointOf } from '../../base/io/edge-client.ts'
import { listed } from '../../base/text/counted.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { handoverApi, offerMs, offerText } from '../../services/handover/api.ts'
import { requireRight } from '../access/rights.ts'
import { edgesInRegistry, findDead, listEdges } from '../edges/registry-from-edges.ts'
import { deadFault } from '../edges/status.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { labelOf, withWallet } from '../operations/signed-request.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { confirmWeakening } from '../rules/keep-protection.ts'
import { readProtectedPaths } from '../rules/public-files.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { requireAddress } from '../wallet/parse-address.ts'

export interface HandOver {
  readonly name: string
  readonly to: string | null
  /** Expiry of the offer, in ms since the epoch. */
  readonly untilAt: number
  /** The number of edges that were asked. */
  readonly edges: number
  /** Edges that will get the offer from their peers when they are back. */
  readonly unconfirmed: readonly string[]
  /** Says why they did not confirm. */
  readonly report: readonly string[]
  /** Whether the network has teams. A team also gets the secrets that its own members have set. */
  readonly hasTeams: boolean
}

/** Lets `to` have the data of a site after a transfer. Null withdraws the offer. Faults: access/denied, net/*. */
export async function handOver(request: SiteRequest & { readonly to: string | null }): Promise<HandOver> {
  const to = request.to === null ? null : requireAddress(request.to, 'an address or none')
  const name = await labelOf(request.site)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, 'manage', name)
    if (to === (await readName(chain.reader, chain.addresses, name)).owner)
      throw new Fault('input/invalid', `${name} belongs to ${to} already.`)
    if (to !== null) await confirmEndOfRules(chain, request, name)
    const { edges, ...offer } = await offerHandOver(chain, wallet, name, to)
    return {
      name,
      to,
      ...offer,
      edges: edges.length,
      hasTeams: chain.addresses.contracts.TeamRegistry !== undefined,
    }
  })
}

/**
 * The rules of a site end with its owner, but a hand-over keeps the key of the files that they protected. Faults:
 * rule/weakens, net/unreachable, chain/*.
 */
export async function confirmEndOfRules(
  chain: OpenChain,
  request: SignedRequest,
  name: string,
): Promise<void> {
  if (isPrivateNetwork(chain.addresses)) return
  if ((await readName(chain.reader, chain.addresses, name)).contenthash === '0x') return
  const paths = (await readProtectedPaths(await edgesInRegistry(chain), name)).flatMap(rule => rule.paths)
  if (paths.length === 0) return
  await confirmWeakening(
    request,
    [
      `The rules of ${name} end when it gets another owner, so ${listed(paths.slice(0, listedMax))} would be public.`,
    ],
    `Run \`inxt unpublish ${name}\` first. The next owner adds the rules again, and then publishes. ` +
      `To make these pages public instead, add --weaken-protection.`,
  )
}

const timeoutMs = 5000
const concurrentMax = 50
const listedMax = 10

/** Any edge may hold logs, statistics or a volume, so the result names those that have not confirmed. */
export async function offerHandOver(chain: OpenChain, wallet: Wallet, label: string, to: string | null) {
  const all = await listEdges(chain)
  const dead = chain.addresses.builtIn ? new Set() : await findDead(all)
  const edges = all.filter(edge => !(edge.isLapsed && dead.has(edge)))
  const terms = { to, at: Date.now() }
  const body = {
    ...terms,
    signature: await wallet.sign(offerText(networkIdOf(chain.addresses), label, terms)),
  }
  const failures: string[] = []
  const unconfirmed: string[] = []
  let isShared = false
  await mapConcurrently(edges, concurrentMax, async edge => {
    const address = edge.addresses[0]!
    const call = { params: { name: label }, body, timeoutMs }
    const sent = dead.has(edge)
      ? Promise.reject(deadFault())
      : callEdge(endpointOf(edge), handoverApi.offer, call)
    const answer = await sent.catch(error => {
      if (!isFault(error)) throw error
      failures.push(`${address}: ${error.message}`)
      unconfirmed.push(address)
    })
    if (answer?.isShared) isShared = true
  })
  const head = `${failures.length} of ${edges.length} edges did not confirm.`
  const report = [head, ...failures.slice(0, listedMax)]
  if (failures.length > 0 && !isShared) {
    const meaning =
      to === null ? 'may still hand the data over' : 'would not hand over the data that only they hold'
    throw new Fault('net/unreachable', report.join('\n'), {
      hint: `These edges ${meaning}. Try again before you transfer the name.`,
    })
  }
  return { untilAt: terms.at + offerMs, edges, unconfirmed, report }
}
