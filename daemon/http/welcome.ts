// What the start page of an open network says. All visitors share one reading of the prices.

import { chainApi } from '../../base/api/chain.ts'
import { within } from '../../base/concurrency/within.ts'
import { withoutFault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Settings } from '../../config/all-settings.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { NetworkPrices, Welcome } from '../../edge/pipeline/welcome-page.ts'
import { knownChain } from '../../registry-contract/deployment/known-chains.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'

const freshMs = 60_000
const waitMs = 3000

export function openWelcome(
  settings: Settings,
  { addresses, endpoints }: Pick<ChainPart, 'addresses' | 'endpoints'>,
  clock: Pick<Clock, 'now' | 'after'>,
): () => Promise<Welcome> {
  let reading: Promise<NetworkPrices | undefined> | undefined
  let staleAt = Number.NEGATIVE_INFINITY
  const read = async (): Promise<NetworkPrices | undefined> => {
    staleAt = Number.POSITIVE_INFINITY
    try {
      // Most edges never need ethers.
      const { readNetworkPrices } = await import('../../registry-contract/io/network-prices.ts')
      return await firstAnswer(endpoints, rpc => readNetworkPrices(rpc, addresses)).catch(withoutFault)
    } finally {
      staleAt = clock.now() + freshMs
    }
  }
  return async () => {
    if (clock.now() >= staleAt) reading = read()
    return {
      source: profileSource(settings),
      hasEndpoint: settings['chain.publicRpc'] !== '',
      chain: `the chain ${knownChain(addresses.chainId).name ?? addresses.chainId}`,
      contact: settings['edge.contact'],
      prices: await within(clock, waitMs, reading!),
    }
  }
}

/** Commands fetch the profile of a domain from port 443, and need a certificate that they trust. */
function profileSource(settings: Settings): string {
  const { httpPort, httpsPort } = publicPorts(settings)
  const suffix = settings['edge.suffix']
  if (suffix.includes('.') && httpsPort === 443 && settings['certificates.authority'] !== 'local')
    return suffix
  return new URL(chainApi.profile.path, `http://${settings['edge.address']}:${httpPort}`).href
}
