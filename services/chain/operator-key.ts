// The key with which an edge signs transactions.

import { join } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { passphraseVariable } from '../../base/io/environment-variables.ts'
import { configuredPassphrase } from '../../base/io/passphrase.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { WalletKey } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletKey } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { EdgeContext } from '../edge-context.ts'

/** Returns the key of the wallet, if there is one. An edge never prompts for a passphrase. */
export async function operatorKey(
  {
    settings,
    folder,
    log,
  }: Pick<EdgeContext, 'settings' | 'folder'> & { readonly log: Pick<EdgeContext['log'], 'warn'> },
  { chainId }: Addresses,
): Promise<WalletKey | undefined> {
  const file = settings['chain.wallet'] || join(folder, 'operator.json')
  const passphrase = async (): Promise<string> => {
    const source = { file: settings['chain.passphraseFile'] }
    const given = await configuredPassphrase(source)
    if (given !== undefined) return given
    throw new Fault('config/invalid', `${file} is encrypted and there is no passphrase for it`, {
      hint: `Specify a file with chain.passphraseFile, or set ${passphraseVariable}.`,
    })
  }
  return readWalletKey(file, { chainId, passphrase }).catch(error => {
    if (!isFault(error, 'config/unreadable')) throw error
    log.warn({ file }, 'no wallet: this edge is not registered, so DNS does not list it')
    return undefined
  })
}
