// Stores a new or an imported key in an encrypted file.

import { dirname } from 'node:path'
import { makeFolder } from '../../base/io/file.ts'
import {
  createKeystore,
  readSecret,
  requireLongPassphrase,
} from '../../registry-contract/io/wallet/keystore.ts'
import { defaultWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'

export interface WalletFileRequest {
  /** Output file, which must not exist. Defaults to the wallet that commands use. */
  readonly file?: string | undefined
  /** Private key, or mnemonic of 12 to 24 words. If omitted, a new key is generated. */
  readonly secret?: string | undefined
  /** Called after `secret` has been validated. */
  readonly passphrase: () => Promise<string>
}

/** Creates or imports a wallet. It needs no network. Faults: input/invalid, wallet/*, state/unwritten. */
export async function createWalletFile(
  request: WalletFileRequest,
): Promise<{ address: string; file: string }> {
  const { file = defaultWalletFile(), secret } = request
  const privateKey = secret === undefined ? undefined : await readSecret(secret)
  const passphrase = await request.passphrase()
  requireLongPassphrase(passphrase)
  if (request.file === undefined) await makeFolder(dirname(file), 0o700)
  return { address: await createKeystore({ file, passphrase, ...(privateKey && { privateKey }) }), file }
}
