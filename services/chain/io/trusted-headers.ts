// Selects the source of trusted block headers: a majority of the endpoints, or, with beacon nodes and a checkpoint in
// the settings, the validators' signatures, which need no honest endpoint.
//
// The light client loads types, forks and BLS, so it is loaded only if it is configured. It starts from the
// checkpoint in the settings once. Afterwards it uses the newest root that it has verified itself, stored on disk
// beside the setting that it came from, because the setting is too old after two weeks. A changed setting is used
// again: an edge that was offline for longer needs a new trusted root from its operator.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { chainSettings } from '../../../config/chain-settings.ts'
import type { BeaconNetwork, NetworkName } from '../../../registry-contract/beacon/beacon-networks.ts'
import { isPrivateNetwork, knownChain } from '../../../registry-contract/deployment/known-chains.ts'
import { createHeaderChain } from '../../../registry-contract/sync/header-chain.ts'
import { createQuorumHeaders, type HeaderSource } from '../../../registry-contract/sync/header-sources.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { ChainPart } from '../chain-part.ts'

/** Networks by chain id (EIP-155). */
const networks: Readonly<Record<number, NetworkName>> = { 1: 'mainnet', 11155111: 'sepolia', 560048: 'hoodi' }

/** `network` is for tests, whose chain is not a public one. Fault config/invalid for invalid settings. */
export async function openHeaders(
  edgeContext: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>,
  { endpoints, addresses }: Pick<ChainPart, 'endpoints' | 'addresses'>,
  network?: BeaconNetwork,
): Promise<HeaderSource> {
  const { settings } = edgeContext
  if (settings['chain.beacon'] !== '')
    return openLightClient(edgeContext, 'chain', endpoints, addresses.chainId, network)
  const depth = isPrivateNetwork(addresses) ? 0 : settings['chain.finalBlocks']
  const usesTag =
    knownChain(addresses.chainId).hasFinality && depth === chainSettings['chain.finalBlocks'].default
  return createQuorumHeaders(usesTag ? { endpoints, tag: 'finalized', depth: 0 } : { endpoints, depth })
}

/** `group` is the first word of the settings with the beacon nodes and the checkpoint. */
export async function openLightClient(
  { settings, folder, log, stack }: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>,
  group: 'chain' | 'ens',
  endpoints: ChainPart['endpoints'],
  chainId: number,
  network?: BeaconNetwork,
): Promise<HeaderSource> {
  const urls = [...new Set(settings[`${group}.beacon`].split(','))]
  const name = networks[chainId]
  if (network === undefined && name === undefined) {
    throw new Fault('config/invalid', `${group}.beacon: no beacon chain is known for chain ${chainId}`)
  }
  const [{ createFinality }, { beaconNetwork }, { createBeaconEndpoint }] = await Promise.all([
    import('../../../registry-contract/beacon/follow-finality.ts'),
    import('../../../registry-contract/beacon/beacon-networks.ts'),
    import('../../../registry-contract/io/beacon-api.ts'),
  ])
  const file = join(folder, 'checkpoint')
  const named = settings[`${group}.checkpoint`]
  const earlier = await readCheckpoint(file)
  const isEarlier = earlier !== undefined && (named === '' || named === earlier.named)
  let kept = isEarlier ? earlier.root : named
  if (kept === '') {
    throw new Fault('config/invalid', `${group}.beacon also needs ${group}.checkpoint`)
  }
  const onWarning = (endpoint: string, what: string): void => log.warn({ endpoint, what }, 'headers')
  const nodes = urls.map(url => createBeaconEndpoint({ url }))
  for (const node of nodes) stack.defer(() => node.close())
  const finality = createFinality({
    network: network ?? beaconNetwork(name!, settings['chain.forks']),
    checkpoint: kept,
    endpoints: nodes,
    onWarning,
  })
  const keep = async (): Promise<void> => {
    const root = finality.checkpoint()
    if (root === undefined || root === kept) return
    kept = root
    await writeWhole(file, `${root} ${named || earlier?.named}\n`).catch(error => {
      if (!isFault(error)) throw error
      log.warn({ code: error.code, what: error.message }, 'saving the checkpoint failed')
    })
  }
  const finalHash = async (now: number): Promise<string> => {
    const hash = await finality.finalHash(now)
    await keep()
    return hash
  }
  return createHeaderChain({ finalHash, endpoints, onWarning })
}

/** Returns the newest verified root, and the one in the settings that it came from. The file may not exist. */
async function readCheckpoint(file: string): Promise<{ root: string; named: string } | undefined> {
  const text = await readFile(file, 'utf8').catch(() => '')
  const [, root, named] = /^(0x[0-9a-f]{64}) (0x[0-9a-f]{64})$/.exec(text.trim()) ?? []
  return root === undefined || named === undefined ? undefined : { root, named }
}
