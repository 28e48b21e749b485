// Reads a site from a CAR file or from IPFS, before its upload.

import { Fault } from '../../base/fault.ts'
import { createGuard } from '../../base/io/public-address.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { parseContentPath, splitGatewayUrl } from '../../content/ipfs/content-path.ts'
import { IpfsClient } from '../../content/ipfs/io/ipfs-client.ts'
import { edgeReports, requireLive } from '../edges/status.ts'
import { type DagSource, download, openCar } from '../io/ipfs-source.ts'
import type { Network } from '../network/network-profile.ts'
import type { Steps } from '../operations/progress.ts'
import type { ImportedSite } from './hash-folder.ts'
import { importDag } from './import-dag.ts'

export interface ImportOptions {
  /** Gateway URLs. If this or `router` is set, no public source learns the CID. */
  readonly gateway?: readonly string[]
  /** URLs of delegated routers. */
  readonly router?: readonly string[]
  /** Private networks in which providers may have addresses. */
  readonly providerNetwork?: readonly string[]
  readonly include?: readonly string[]
  readonly skipUnsupported?: boolean
}

/** The blocks stay readable until `stack` is disposed. */
export async function importFromIpfs(
  typed: string,
  options: ImportOptions,
  network: Network,
  steps: Steps,
  stack: AsyncDisposableStack,
): Promise<ImportedSite> {
  const isRemote = typed.includes('://') || !/\.car$/i.test(typed)
  const source = isRemote ? await fetchSite(typed, options, network, steps) : await openCar(typed)
  const { skipUnsupported = false, include = [] } = options
  // A source that the user names may be a private node.
  const isPublic = isRemote && !namesSources(options)
  return importDag(stack.use(source), { include: isPublic ? 'all' : include, skipUnsupported }, steps)
}

function namesSources({ gateway = [], router = [] }: ImportOptions): boolean {
  return gateway.length + router.length > 0
}

async function fetchSite(
  typed: string,
  options: ImportOptions,
  network: Network,
  steps: Steps,
): Promise<DagSource> {
  const link = splitGatewayUrl(typed)
  if (link !== undefined)
    throw new Fault('input/invalid', 'this is the address of a page at a gateway', {
      hint: `Run: inxt publish ${link.content} NAME. To fetch only from that gateway, add --gateway ${link.gateway}`,
    })
  const path = parseContentPath(/^(Qm|baf)/.test(typed) ? `/ipfs/${typed}` : typed)
  const { gateway = [], router = [], providerNetwork = [] } = options
  // With an explicit source, the CID is not disclosed to public ones.
  const named = namesSources(options)
  const settings = settingsFrom([
    { source: '--gateway', values: named ? { 'ipfs.gateways': gateway.join() } : {} },
    { source: '--router', values: named ? { 'ipfs.routers': router.join() } : {} },
    { source: '--provider-network', values: { 'origin.privateNetworks': providerNetwork.join() } },
  ])
  const resolveEns = async (name: string): Promise<never> => {
    throw new Fault('input/invalid', `${name} is an ENS name, which this command does not look up`, {
      hint: `Let the edges follow it: inxt follow SITE ${name}`,
    })
  }
  const live = requireLive(await edgeReports(network))
  const bytesMax = Math.max(...live.map(({ status }) => status.content.siteBytesMax))
  const guard = createGuard({
    allowed: providerNetwork.flatMap(text => text.split(',')),
    isOurs: () => false,
  })
  using client = new IpfsClient({ settings, guard, resolveEns })
  return await download(client, path, bytesMax, steps)
}
