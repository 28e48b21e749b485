// The file with the private key of an account: an encrypted keystore (`inxt wallet new`) or an unencrypted key:
// `{ "mnemonic": …, "account": n }` or `{ "privateKey": "0x…" }`.
//
// An unencrypted key is accepted only for development chains and private networks, where it holds no money. For any
// other chain the result is an error instead of a possible loss. The token of a key is accepted everywhere.

import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { fromEnvironment, keyVariable, settingsFolder } from '../../../base/io/environment-variables.ts'
import { fileLimits, readTextFile } from '../../../base/io/file.ts'
import { devnetChainId, isPrivateNetwork } from '../../deployment/known-chains.ts'
import type { KeyToken } from '../../signed/key-token.ts'
import { openKeystore, parseKeystore } from './keystore.ts'
import type { WalletKey } from './wallet.ts'

const hint = 'Specify a wallet with --wallet, or create one with `inxt wallet new`.'

const memberHint =
  'Become a member with `inxt network join INVITATION`, or put the token of a key into INXT_KEY.'

/** Placeholder for the environment variable wherever a wallet file is expected. */
export const keyVariableFile = `$${keyVariable}`

/** The wallet that is used if no other is named. It is in the user's settings folder, not in a project. */
export function defaultWalletFile(): string {
  return join(settingsFolder(), 'wallet.json')
}

/**
 * Returns the folder in which commands keep transactions whose result is not known yet. Devnets and private networks
 * have none, because their blocks come at once. A new devnet also has the same accounts.
 */
export function sentFolderFor(chainId: number): string | undefined {
  return chainId === devnetChainId || isPrivateNetwork({ chainId })
    ? undefined
    : join(settingsFolder(), 'transactions')
}

export interface WalletUse {
  readonly chainId: number
  /** Called only if the file is encrypted. */
  readonly passphrase: () => Promise<string>
}

/**
 * Faults: config/unreadable without the file, wallet/locked for a wrong passphrase, config/invalid for an unencrypted
 * key on a chain that is not a devnet, state/broken if the file contains no key. No Fault quotes the file.
 */
export async function readWalletKey(file: string, use: WalletUse): Promise<WalletKey> {
  const text = await readWallet(file, isPrivateNetwork(use) ? memberHint : hint)
  const token = await tokenIn(text, file)
  if (token !== undefined) return { privateKey: token.privateKey }
  const keystore = parseKeystore(text, file)
  if (keystore !== undefined) {
    return { privateKey: await openKeystore(keystore, await use.passphrase(), file) }
  }
  const key = unencryptedKey(text)
  if (key === undefined) throw new Fault('state/broken', `${file} contains no wallet key`, { hint })
  if (use.chainId === devnetChainId || isPrivateNetwork(use)) return key
  throw new Fault('config/invalid', `${file} is not encrypted, and chain ${use.chainId} is not a devnet`, {
    hint: 'Create a wallet with `inxt wallet new`, or encrypt a key with `inxt wallet import`.',
  })
}

/** Checks the form of a wallet without its passphrase. Faults as above. */
export async function checkWalletFile(file: string): Promise<void> {
  const text = await readWallet(file)
  const key = (await tokenIn(text, file)) ?? parseKeystore(text, file) ?? unencryptedKey(text)
  if (key === undefined) throw new Fault('state/broken', `${file} contains no wallet key`, { hint })
}

/** The address in an encrypted wallet, without its passphrase; undefined for an unencrypted key. Faults as above. */
export async function readWalletAddress(file: string): Promise<string | undefined> {
  const text = await readWallet(file)
  return (await tokenIn(text, file))?.account ?? parseKeystore(text, file)?.address
}

/** Returns undefined if the variable is not set. Fault config/invalid. */
export async function keyOfEnvironment(): Promise<KeyToken | undefined> {
  const text = fromEnvironment(keyVariable)
  return text ? tokenIn(text, keyVariableFile) : undefined
}

/** Returns undefined for the text of another kind of wallet. The Fault config/invalid never quotes the text. */
async function tokenIn(text: string, file: string): Promise<KeyToken | undefined> {
  const word = text.trim()
  if (file !== keyVariableFile && !word.startsWith('inxtk')) return undefined
  const { keyTokenPrefix, readKeyToken } = await import('../../signed/key-token.ts')
  const token = readKeyToken(word)
  if (token !== undefined) return token
  throw new Fault('config/invalid', `${file} is not a complete key token`, {
    hint: `Copy the line that \`inxt key new\` has printed. It begins with ${keyTokenPrefix}.`,
  })
}

async function readWallet(file: string, advice = hint): Promise<string> {
  if (file === keyVariableFile) return fromEnvironment(keyVariable) ?? ''
  return readTextFile(file, fileLimits.text, advice)
}

function unencryptedKey(text: string): WalletKey | undefined {
  try {
    const { mnemonic, account, privateKey } = JSON.parse(text)
    if (typeof privateKey === 'string' && /^0x[0-9a-fA-F]{64}$/.test(privateKey)) return { privateKey }
    if (typeof mnemonic === 'string' && Number.isInteger(account) && account >= 0)
      return { mnemonic, account }
  } catch {
    // Text that is not JSON contains no key either.
  }
  return undefined
}
