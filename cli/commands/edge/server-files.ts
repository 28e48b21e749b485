// Writes the files that make a machine a server of a network.
//
//   <data>/contracts.json         addresses of the contracts; with it, the folder belongs to a network
//   <data>/operator.json          key of this server as a member of a private network
//   <data>/network.json           profile, so that every command accepts --data
//   <data>/chosen-addresses.json  tells the addresses that the set-up found from those of the operator
//   <data>/chain/                 the copy of the built-in chain

import { existsSync } from 'node:fs'
import { chmod, chown, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Modes, readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { hasKey } from '../../../base/text/endpoint-url.ts'
import { currentNetwork, listNetworks, saveNetwork, useNetwork } from '../../../client/io/network-list.ts'
import { type OwnNetwork, ownProfileText, profileName } from '../../../client/network/network-profile.ts'
import { ownEdgeOf } from '../../../client/server/own-edge.ts'
import { writeOwnEdgeFile } from '../../../client/server/own-edge-file.ts'
import { service } from '../../../client/server/usual-paths.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import { convertSettings } from '../../../migrations/settings-file.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { type DerivedSettings, lastChoiceName } from './derive-settings.ts'
import { writeSettings } from './settings-file.ts'
import { run, type ServicePaths } from './systemd-service.ts'

export const keyFileIn = (data: string): string => join(data, 'operator.json')

/** In an open network, the profile names no wallet, so that no command spends the funds of the edge by default. */
export function profileIn(data: string, settings: Settings, addresses: Addresses): OwnNetwork {
  const rpc = settings['chain.rpc']
  if (addresses.builtIn) return { rpc, addresses, edges: [], walletFile: keyFileIn(data) }
  const ports = {
    dnsPort: settings['dns.port'],
    overlayPort: settings['overlay.port'],
    ...publicPorts(settings),
  }
  const own = { number: 1, pid: 0, address: settings['edge.address'], ...ports }
  return { rpc, publishedRpc: settings['chain.publicRpc'], addresses, edges: [own], walletFile: '' }
}

/** Writes the files that differ. Returns whether the edge must start again to read them. */
export async function writeServerFiles(
  { data, config }: ServicePaths,
  { text, settings, last }: Pick<DerivedSettings, 'text' | 'settings' | 'last'>,
  addresses: Addresses,
  faucet?: string,
): Promise<boolean> {
  const before = await readOptionalText(config)
  if (text !== before)
    await writeSettings(config, text).catch(error => {
      // A container must also start with a read-only file that has former names. Its edge logs them.
      if (before === undefined || convertSettings(before)?.text !== text) throw error
    })
  if (config === service.config) await writeOwnEdgeFile(ownEdgeOf(settings))
  await update(join(data, lastChoiceName), jsonText(last))
  const hasNewProfile = await update(
    join(data, profileName),
    ownProfileText({ ...profileIn(data, settings, addresses), ...(faucet && { faucet }) }),
    hasKey(settings['chain.rpc']) && !addresses.builtIn ? { file: 0o600 } : {},
  )
  const hasNewContracts = await update(settings['chain.addresses'], jsonText(addresses))
  if (process.getuid?.() === 0) await giveToOwner({ data, config }, before === undefined)
  return text !== before || hasNewProfile || hasNewContracts
}

/** Saves the profile, so that `sudo inxt status` and the like need no option. */
export async function rememberNetwork(profile: OwnNetwork, isChanged: boolean): Promise<void> {
  const { suffix, builtIn } = profile.addresses
  // The user may have added an open network with other endpoints.
  if (!(isChanged && builtIn) && (await listNetworks()).includes(suffix)) return
  await saveNetwork(suffix, profile)
  if ((await currentNetwork()) === undefined) await useNetwork(suffix)
}

const jsonText = (value: object): string => `${JSON.stringify(value, null, 2)}\n`

async function update(file: string, text: string, modes: Modes = {}): Promise<boolean> {
  if (text === (await readOptionalText(file))) return false
  await writeWhole(file, text, modes)
  return true
}

/** The edge runs as the owner of the data folder. */
export async function giveToOwner({ data, config }: ServicePaths, isNewConfig: boolean): Promise<void> {
  const { uid, gid } = await stat(data)
  const keys = ['identity.pem', 'operator.json', 'operator.passphrase']
  const files = [...keys, 'contracts.json', profileName, lastChoiceName, 'chain']
  // The edge can put a link in place of a folder at any time. `chown` follows none, and Node.js would.
  const paths = files.map(name => join(data, name)).filter(existsSync)
  const give = async () => run('chown', '-RP', `${uid}:${gid}`, ...paths)
  // Fails if the running edge deletes a file meanwhile.
  await give().catch(give)
  if (!isNewConfig) return
  await chown(config, config.startsWith(`${data}/`) ? uid : 0, gid)
  await chmod(config, 0o640)
}
