// Reads the settings of one edge for every command about it: from the preset, then the file, then the command line.

import { join } from 'node:path'
import { Fault, withoutFault } from '../../base/fault.ts'
import { measureMachine } from '../../base/io/measure-machine.ts'
import { useOwnEdge } from '../../base/io/own-edge.ts'
import type { Settings } from '../../config/all-settings.ts'
import { withKeptDefaults } from '../../config/io/kept-defaults.ts'
import { type GivenSettings, readSettings } from '../../config/io/read-settings.ts'
import { privateDefaults } from '../../config/private-defaults.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { offerEdgeSecret } from './offer-edge-secret.ts'
import { ownEdgeOf } from './own-edge.ts'

export interface EdgeOptions {
  data?: string
  config?: string
  /** Default: true. */
  mayBeOld?: boolean
  preset: string
  set: string[]
}

/**
 * Also makes this process call the edge at its listeners, with its local secret. Faults: input/invalid without a
 * folder, config/invalid, config/unreadable.
 */
export async function edgeSettings(options: EdgeOptions): Promise<GivenSettings & { data: string }> {
  const { data } = options
  if (data === undefined) {
    throw new Fault('input/invalid', 'an edge needs --data <folder>', {
      hint: 'Specify a folder for its identity, content and state. `inxt serve` runs a single server without one.',
    })
  }
  const given = await readSettings({ mayBeOld: true, ...options }, settings =>
    networkDefaults(settings, data),
  )
  if (given.settings['chain.addresses'] === '') {
    throw new Fault(
      'config/invalid',
      'chain.addresses is not set: the addresses of the contracts are missing',
      {
        hint: 'Add --config with the settings of the edge, or --set chain.addresses=FILE.',
      },
    )
  }
  useOwnEdge(ownEdgeOf(given.settings))
  offerEdgeSecret(data, given.settings)
  return { data, ...given, settings: await withKeptDefaults(given, data) }
}

async function networkDefaults(settings: Settings, data: string): Promise<Partial<Settings>> {
  // The commands that need this file report its faults.
  const addresses = await readAddresses(settings['chain.addresses']).catch(withoutFault)
  if (!addresses || !isPrivateNetwork(addresses)) return {}
  return privateDefaults(await measureMachine(data))
}

/** Chain and wallet as the running edge uses them. */
export function edgeAccount(
  data: string,
  settings: Settings,
): Readonly<Record<'data' | 'rpc' | 'addresses' | 'wallet' | 'passphraseFile', string>> {
  return {
    data,
    rpc: settings['chain.rpc'],
    addresses: settings['chain.addresses'],
    wallet: settings['chain.wallet'] || join(data, 'operator.json'),
    passphraseFile: settings['chain.passphraseFile'],
  }
}
