// Moves a resolver to other ports if the resolver of a devnet has the default ones.

import { isFault } from '../../../base/fault.ts'
import { printLine } from '../../../daemon/io/stdout.ts'
import { readConfiguration } from '../../../local-resolver/io/configuration-file.ts'
import type { LocalResolverOptions } from '../../../local-resolver/io/local-resolver.ts'
import { defaultListen } from '../../../local-resolver/io/resolver-listeners.ts'
import { devnetChainId } from '../../../registry-contract/deployment/known-chains.ts'

const otherPorts = { listen: ['127.0.0.1:5310'], page: '127.0.0.1:5381' }

/** `error` ended the first start. Throws it again if the user has chosen the address, or has no devnet. */
export async function portsBesideDevnet(
  error: unknown,
  {
    network,
    given,
    configurationFile,
  }: Pick<LocalResolverOptions, 'network' | 'given' | 'configurationFile'>,
): Promise<typeof otherPorts> {
  const isTaken = isFault(error, 'net/port-taken') && error.message.includes(defaultListen)
  if (!isTaken || network?.addresses.chainId !== devnetChainId) throw error
  const { listen = [], page = otherPorts.page } = {
    ...(await readConfiguration(configurationFile)),
    ...given,
  }
  if (listen.length > 0) throw error
  printLine(
    `${defaultListen} is taken, probably by the devnet. Commands reach this resolver with --page ${page}`,
  )
  return { ...otherPorts, page }
}
