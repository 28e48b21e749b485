// The key of a member or a deploy key of a private network. It holds no money, so it is stored like a key of SSH.

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { privateChainIds } from '../../deployment/known-chains.ts'
import { privateKeyOf } from '../../io/wallet/private-key.ts'
import { readWalletKey } from '../../io/wallet/wallet-file.ts'
import { addressOfKey } from '../../signed/account-address.ts'

/** Reads the key, or creates it. Faults: those of `readWalletKey`, and of the disk. */
export async function openKeyFile(file: string): Promise<{ privateKey: string; address: string }> {
  if (!existsSync(file)) {
    const text = `${JSON.stringify({ version: 1, privateKey: `0x${toHex(randomBytes(32))}` })}\n`
    await writeWhole(file, text, { file: 0o600, folder: 0o700 })
  }
  const key = await readWalletKey(file, { chainId: privateChainIds.first, passphrase: () => encrypted(file) })
  const privateKey = `0x${toHex(await privateKeyOf(key))}`
  return { privateKey, address: addressOfKey(privateKey) }
}

async function encrypted(file: string): Promise<never> {
  throw new Fault('config/invalid', `${file} is an encrypted wallet, and not a key of a private network`, {
    hint: 'Move it away, or choose another path.',
  })
}
