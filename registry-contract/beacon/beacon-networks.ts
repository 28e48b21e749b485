// Fork schedule, genesis and clock of the Ethereum networks that have a beacon chain.

import { type BeaconConfig, createBeaconConfig } from '@lodestar/config'
import { genesisData, networksChainConfig } from '@lodestar/config/networks'
import { fromHex } from '../../base/bytes.ts'
import { assert } from '../../base/fault.ts'

export type NetworkName = 'mainnet' | 'sepolia' | 'hoodi'

export interface BeaconNetwork {
  readonly config: BeaconConfig
  readonly genesisAt: number
}

/** `forks` has epochs that the schedule of this version does not know yet: `gloas=353024`. */
export function beaconNetwork(name: NetworkName, forks = ''): BeaconNetwork {
  const { genesisTime, genesisValidatorsRoot } = genesisData[name]
  const root = fromHex(genesisValidatorsRoot)
  assert(root?.length === 32, `genesis of ${name}`)
  const epochs = forks.split(',').flatMap(fork => {
    const [title, epoch] = fork.split('=')
    return epoch === undefined ? [] : [[`${title!.toUpperCase()}_FORK_EPOCH`, Number(epoch)]]
  })
  const chain = { ...networksChainConfig[name], ...Object.fromEntries(epochs) }
  return { config: createBeaconConfig(chain, root), genesisAt: genesisTime * 1000 }
}

/** The slot at `now` (ms); negative before genesis. */
export function slotAt(network: BeaconNetwork, now: number): number {
  return Math.floor((now - network.genesisAt) / network.config.SLOT_DURATION_MS)
}
