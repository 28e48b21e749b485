// Fork schedule, genesis and clock of the Ethereum networks that have a beacon chain.

import { type BeaconConfig, createBeaconConfig } from '@lodestar/config'
import { genesisData, networksChainConfig } from '@lodestar/config/networks'
import { fromHex } from '../../base/bytes.ts'
import { assert, Fault } from '../../base/fault.ts'

export type NetworkName = 'mainnet' | 'sepolia' | 'hoodi'

export interface BeaconNetwork {
  readonly config: BeaconConfig
  readonly genesisAt: number
}

/**
 * `forks` has epochs that this version does not know yet: `gloas=353024`. Throws `config/invalid` for a fork whose
 * messages this version cannot read.
 */
export function beaconNetwork(name: NetworkName, forks = ''): BeaconNetwork {
  const { genesisTime, genesisValidatorsRoot } = genesisData[name]
  const root = fromHex(genesisValidatorsRoot ?? '')
  assert(root?.length === 32, `genesis of ${name}`)
  const epochs = forks.split(',').flatMap(fork => {
    const [title, epoch] = fork.split('=')
    if (epoch === undefined) return []
    const key = `${title!.toUpperCase()}_FORK_EPOCH`
    if (key in networksChainConfig.mainnet) return [[key, Number(epoch)]]
    throw new Fault('config/invalid', `This version does not know the fork ${title}.`, {
      hint: 'Check its spelling, or update inxt.',
    })
  })
  // A light client needs no gas limits, and the library would refuse a fork that is postponed beyond their epochs.
  const chain = { ...networksChainConfig[name], GAS_LIMIT_SCHEDULE: [], ...Object.fromEntries(epochs) }
  return { config: createBeaconConfig(chain, root), genesisAt: genesisTime * 1000 }
}

/** The slot at `now` (ms); negative before genesis. */
export function slotAt(network: BeaconNetwork, now: number): number {
  return Math.floor((now - network.genesisAt) / network.config.SLOT_DURATION_MS)
}
