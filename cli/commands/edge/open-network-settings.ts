// The settings and the wallet that only an edge of an open network has, for `inxt edge init` and `inxt edge join`.
//
//   <data>/operator.json        wallet that registers the edge, encrypted
//   <data>/operator.passphrase  its passphrase, since an edge starts without a person

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { writeWhole } from '../../../base/io/file.ts'
import { publishedEndpoints } from '../../../client/network/endpoints-for-others.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import { createKeystore } from '../../../registry-contract/io/wallet/keystore.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'

/** Returns the defaults for a settings file that lacks them. The `edges` of the network must exclude this one. */
export function chainDefaults(data: string, old: Settings, network: Network | undefined): Partial<Settings> {
  const wallet = old['chain.wallet'] || join(data, 'operator.json')
  const passphrase = join(data, 'operator.passphrase')
  const publicRpc = network && publishedEndpoints(network)
  const snapshots = network?.edges.slice(0, 3).map(({ address, httpPort }) => `http://${address}:${httpPort}`)
  return {
    ...(network && { 'chain.rpc': network.rpc }),
    ...(publicRpc && { 'chain.publicRpc': publicRpc }),
    ...(snapshots && { 'chain.snapshots': snapshots.join() }),
    'chain.wallet': wallet,
    ...((!existsSync(wallet) || existsSync(passphrase)) && { 'chain.passphraseFile': passphrase }),
  }
}

/** No public authority issues certificates below a single label. */
export function authorityOf(suffix: string): string {
  return suffix.includes('.') ? usualAuthority : 'local'
}

/** Creates the wallet unless it exists, with the operator's passphrase if one was provided. */
export async function provideWallet(settings: Settings): Promise<void> {
  if (existsSync(settings['chain.wallet'])) return
  const file = settings['chain.passphraseFile']
  if (file !== '' && !existsSync(file))
    await writeWhole(file, `${randomBytes(24).toString('base64url')}\n`, { file: 0o600, folder: 0o700 })
  const passphrase = await readPassphrase({ file }, settings['chain.wallet'])
  await createKeystore({ file: settings['chain.wallet'], passphrase })
}
