// A private key in an encrypted file: Web3 Secret Storage, version 3, as geth and other wallets write it (scrypt,
// AES-128-CTR, keccak256 over key and ciphertext).
//
// ethers implements the format; the key derivation uses Node's scrypt, because the JavaScript one takes eight times
// as long, which would tempt people to lower the cost. The cost in a file is limited: with n = 2^40 it would block
// the process or exhaust the memory. Rejected: BIP-39 words in addition to the file, which would be a second secret
// to lose; the file and its passphrase are the backup.

import { scrypt as nodeScrypt, randomBytes } from 'node:crypto'
import { promisify } from 'node:util'
import { fromHex } from '../../../base/bytes.ts'
import { assert, Fault } from '../../../base/fault.ts'
import { unwritten, writeNewSecret } from '../../../base/io/file.ts'

/** The parts of a keystore that can be read without the passphrase. */
export interface Keystore {
  /** Lower case, with 0x. */
  readonly address: string
  /** Contents of the file. */
  readonly text: string
}

/** 2^17 · 8 · 128 B = 128 MiB and about 0.4 s: what geth and ethers use. */
const usualCost = { N: 2 ** 17, r: 8, p: 1 }
/** 1 GiB, so that no file exhausts the machine. */
const memoryMax = 2 ** 30
/** Work is limited to sixteen times the usual one. */
const workMax = 16 * usualCost.N * usualCost.r
const pbkdf2CountMax = 10_000_000
const fileBytesMax = 16 * 1024

type Kdf = (
  phrase: Uint8Array,
  salt: Uint8Array,
  N: number,
  r: number,
  p: number,
  length: number,
) => Promise<Uint8Array>
const deriveNatively: Kdf = (phrase, salt, N, r, p, length) => {
  const derive = promisify(nodeScrypt) as (...words: unknown[]) => Promise<Uint8Array>
  return derive(phrase, salt, length, { N, r, p, maxmem: 2 * memoryMax })
}

let registered = false
/** ethers is loaded on first use: an edge whose key is not encrypted does not need it. */
async function ethersWallet(): Promise<typeof import('ethers/wallet')> {
  const [wallet, { scrypt }] = await Promise.all([import('ethers/wallet'), import('ethers/crypto')])
  if (!registered) scrypt.register(deriveNatively)
  registered = true
  return wallet
}

/**
 * Returns undefined if the text is not a keystore of version 3. Throws `state/broken` if the keystore is damaged or too
 * expensive.
 */
export function parseKeystore(text: string, file: string): Keystore | undefined {
  if (text.length > fileBytesMax) throw new Fault('state/broken', `${file} is too long for a keystore.`)
  const fields = fieldsOf(text)
  const crypto = fieldsOf(fields?.['crypto'])
  if (fields === undefined || crypto === undefined) return undefined
  const broken = (what: string): never => {
    const hint = 'Restore the file from a backup.'
    throw new Fault('state/broken', `${file} is a keystore that ${what}.`, { hint })
  }
  if (fields['version'] !== 3) broken('is not of version 3')
  const address = String(fields['address'] ?? '')
    .toLowerCase()
    .replace(/^(0x)?/, '0x')
  if (!/^0x[0-9a-f]{40}$/.test(address)) broken('has no valid address')
  const complaint = complaintOf(String(crypto['kdf']), fieldsOf(crypto['kdfparams']) ?? {})
  if (complaint !== undefined) broken(complaint)
  return { address, text }
}

/** The members of an object with their names in lower case, as ethers reads them; accepts JSON text as well. */
function fieldsOf(value: unknown): Record<string, unknown> | undefined {
  let plain = value
  if (typeof value === 'string') {
    try {
      plain = JSON.parse(value)
    } catch {
      return undefined
    }
  }
  if (typeof plain !== 'object' || plain === null || Array.isArray(plain)) return undefined
  return Object.fromEntries(Object.entries(plain).map(([name, member]) => [name.toLowerCase(), member]))
}

function complaintOf(kdf: string, params: Record<string, unknown>): string | undefined {
  const numbers = (...names: string[]): number[] => names.map(name => Number(params[name]))
  if (kdf === 'scrypt') {
    const [n, r, p] = numbers('n', 'r', 'p') as [number, number, number]
    if (![n, r, p].every(one => Number.isSafeInteger(one) && one > 0)) return 'has no valid kdfparams'
    if (128 * n * r > memoryMax || n * r * p > workMax) return 'has a key derivation with an excessive cost'
    return undefined
  }
  if (kdf !== 'pbkdf2') return 'uses an unknown key derivation'
  const [count] = numbers('c') as [number]
  if (!Number.isSafeInteger(count) || count <= 0) return 'has no valid kdfparams'
  return count > pbkdf2CountMax ? 'has a key derivation with an excessive cost' : undefined
}

/** The key, 0x and 64 digits. Fault `wallet/locked` for a wrong passphrase, `state/broken` for a damaged file. */
export async function openKeystore(keystore: Keystore, passphrase: string, file: string): Promise<string> {
  const { decryptKeystoreJson } = await ethersWallet()
  try {
    const account = await decryptKeystoreJson(keystore.text, passphrase)
    if (account.address.toLowerCase() === keystore.address) return account.privateKey
  } catch (cause) {
    if (/incorrect password/.test((cause as Error).message)) {
      throw new Fault('wallet/locked', `The passphrase does not open ${file}.`, {
        hint: 'Type it again. A lost passphrase cannot be recovered.',
      })
    }
    throw new Fault('state/broken', `${file} is a keystore that cannot be decrypted.`, { cause })
  }
  throw new Fault('state/broken', `${file} contains the key of a different address than it states.`)
}

/** With fewer characters, scrypt does not protect the key. */
export const passphraseLengthMin = 8

export interface NewKeystore {
  readonly file: string
  readonly passphrase: string
  /** 0x and 64 digits. Generated by default. */
  readonly privateKey?: string
  /** For tests only: a low cost gives no protection. */
  readonly cost?: typeof usualCost
}

/** Returns the address. Fault `state/unwritten` if the file exists: it is never overwritten. */
export async function createKeystore(options: NewKeystore): Promise<string> {
  const { file, passphrase } = options
  const { encryptKeystoreJson, Wallet } = await ethersWallet()
  const privateKey = options.privateKey ?? newKey()
  const address = addressOf(() => new Wallet(privateKey).address)
  const scrypt = options.cost ?? usualCost
  const text = await encryptKeystoreJson({ address, privateKey }, passphrase, { scrypt })
  await writeOnce(file, `${text}\n`)
  return address.toLowerCase()
}

/** Any 32 bytes below the order of secp256k1 are a key, so a second try is practically never needed. */
function newKey(): string {
  return `0x${randomBytes(32).toString('hex')}`
}

/** Invalid keys cause an error whose message contains the key, so it is replaced. */
function addressOf(read: () => string): string {
  try {
    return read()
  } catch {
    throw new Fault('input/invalid', 'That is not a secp256k1 private key.')
  }
}

/** A key that a person imports: 64 hexadecimal digits, or BIP-39 words (their first account). */
export async function readSecret(text: string): Promise<string> {
  const trimmed = text.trim()
  const bytes = /^(0x)?[0-9a-fA-F]{64}$/.test(trimmed) ? fromHex(trimmed) : undefined
  if (bytes !== undefined) return `0x${Buffer.from(bytes).toString('hex')}`
  const { HDNodeWallet } = await ethersWallet()
  try {
    return HDNodeWallet.fromPhrase(trimmed.toLowerCase().split(/\s+/).join(' ')).privateKey
  } catch {
    // Without the cause: its message would show the secret.
    throw new Fault('input/invalid', 'That is neither a private key nor a recovery phrase.', {
      hint: 'Give 64 hexadecimal digits, or the 12 to 24 words of BIP-39 separated by spaces.',
    })
  }
}

async function writeOnce(file: string, text: string): Promise<void> {
  try {
    await writeNewSecret(file, text)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    assert(code !== undefined, message)
    if (code !== 'EEXIST') throw unwritten(file, cause)
    const hint = 'Choose another file. Wallets are never overwritten.'
    throw new Fault('state/unwritten', `${file} exists already.`, { hint, cause })
  }
}

/** Fault input/invalid. */
export function requireLongPassphrase(chosen: string): void {
  if (chosen.length < passphraseLengthMin) {
    throw new Fault('input/invalid', `The passphrase has ${chosen.length} characters.`, {
      hint: `Choose at least ${passphraseLengthMin} characters; several words are best.`,
    })
  }
}
