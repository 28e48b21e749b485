// Moves a resolver to other ports if the resolver of a devnet has the default ones, and sends `.test` to the devnet.

import { isFault } from '../../../base/fault.ts'
import { printLine } from '../../../daemon/io/stdout.ts'
import { readConfiguration } from '../../../local-resolver/io/configuration-file.ts'
import type { LocalResolverOptions } from '../../../local-resolver/io/local-resolver.ts'
import type { MeasuredEdge } from '../../../local-resolver/io/measure-edges.ts'
import { defaultListen } from '../../../local-resolver/io/resolver-listeners.ts'
import { mergeSettings } from '../../../local-resolver/resolver-settings.ts'
import { devnetChainId } from '../../../registry-contract/deployment/known-chains.ts'
import { testSuffix } from '../../../services/domains/test-domains.ts'

const otherPorts = { listen: ['127.0.0.1:5310'], page: '127.0.0.1:5381' }

/** Returns the values of `forward` for the domains that were added to a devnet, which no real parent zone delegates. */
export function testForwarders(edges: readonly MeasuredEdge[]): string[] {
  return edges.map(({ address, dnsPort = 53 }) => `${testSuffix}=udp://${address}:${dnsPort}`)
}

/** `error` ended the first start. Throws it again if the user has chosen the address, or has no devnet. */
export async function optionsBesideDevnet(
  error: unknown,
  {
    network,
    given,
    configurationFile,
  }: Pick<LocalResolverOptions, 'network' | 'given' | 'configurationFile'>,
): Promise<typeof otherPorts & { forward: string[] }> {
  const isTaken = isFault(error, 'net/port-taken') && error.message.includes(defaultListen)
  if (!isTaken || network?.addresses.chainId !== devnetChainId) throw error
  const inFile = await readConfiguration(configurationFile)
  const { listen = [], page = otherPorts.page } = { ...inFile, ...given }
  if (listen.length > 0) throw error
  printLine(
    `${defaultListen} is taken, probably by the devnet. Commands reach this resolver with --page ${page}`,
  )
  const { forward = [] } = given
  const hasOwnRule = mergeSettings(given, inFile ?? {}).forward.some(rule =>
    rule.startsWith(`${testSuffix}=`),
  )
  return {
    ...otherPorts,
    page,
    forward: [...forward, ...(hasOwnRule ? [] : testForwarders(network.edges()))],
  }
}
