// The state of a chain at one block, read from endpoints that are not trusted.
//
// Each account and slot is requested with its proof (EIP-1186) when a contract first reads it, and is verified against
// the state root. Code is verified against the hash in its account. Writes of a call stay in memory.

import { RLP } from '@ethereumjs/rlp'
import { SimpleStateManager } from '@ethereumjs/statemanager'
import {
  type Account,
  type Address,
  createAccountFromRLP,
  createAddressFromString,
  KECCAK256_NULL_S,
} from '@ethereumjs/util'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { Sieve } from '../../base/sieve-cache.ts'
import type { BlockHeader } from '../proofs/block-header.ts'
import { walkTrie } from '../proofs/merkle-trie.ts'
import { parseProof } from '../proofs/proof-answers.ts'
import { parseData } from '../sync/parse-answers.ts'

/** Sends a request to one endpoint after the other, until `verify` accepts an answer without a Fault. */
export type VerifiedRequest = <Value>(
  method: string,
  params: readonly unknown[],
  verify: (answer: unknown) => Value | Promise<Value>,
) => Promise<Value>

/** A contract does something that cannot be repeated here. The message completes "the contract …". */
export class Unprovable extends Error {}

/** A look-up through the Universal Resolver reads about 20 values. */
const readsMax = 128
/** EIP-170 allows 24 KiB, and EIP-7954 proposes more. */
const codeBytesMax = 256 * 1024
const empty = new Uint8Array(0)
const hex = (bytes: Uint8Array): string => `0x${toHex(bytes)}`

export class ProvedState extends SimpleStateManager {
  readonly #request: VerifiedRequest
  readonly #block: BlockHeader
  readonly #codes: Sieve<Uint8Array>
  readonly #reads = new Map<string, Promise<Uint8Array | undefined>>()
  /** Accounts and slots that contracts have read, in the form that `prefetch` takes. */
  readonly used = new Set<string>()

  /** `codes` keeps code by its hash for later calls. */
  constructor(request: VerifiedRequest, block: BlockHeader, codes: Sieve<Uint8Array>) {
    super()
    this.#request = request
    this.#block = block
    this.#codes = codes
  }

  override async getAccount(address: Address): Promise<Account | undefined> {
    return this.topAccountStack().has(address.toString()) ? super.getAccount(address) : this.#account(address)
  }

  override async getCode(address: Address): Promise<Uint8Array> {
    const created = this.topCodeStack().get(address.toString())
    if (created !== undefined) return created
    this.used.add(address.toString())
    const account = await this.#account(address)
    const hash = account === undefined ? KECCAK256_NULL_S : hex(account.codeHash)
    if (hash === KECCAK256_NULL_S) return empty
    const code =
      this.#codes.get(hash) ??
      (await this.#read(hash, 'eth_getCode', [address.toString()], answer => {
        const bytes = fromHex(parseData(answer, 'code', { bytesMax: codeBytesMax }))!
        if (hex(keccak_256(bytes)) !== hash) throw new Fault('proof/invalid', 'Code: it has another hash.')
        this.#codes.set(hash, bytes)
        return bytes
      }))
    return code!
  }

  override async getStorage(address: Address, slot: Uint8Array): Promise<Uint8Array> {
    const key = `${address.toString()}_${hex(slot)}`
    const written = this.topStorageStack().get(key)
    if (written !== undefined) return written
    this.used.add(key)
    return this.#slot(address, slot)
  }

  /** Requests values at the same time that a contract would request one after the other. */
  prefetch(keys: Iterable<string>): void {
    for (const key of keys) {
      const [text, slot] = key.split('_')
      const address = createAddressFromString(text!)
      const read = slot === undefined ? this.#account(address) : this.#slot(address, fromHex(slot)!)
      // The contract meets the same error if it needs the value.
      read.catch(error => error instanceof Unprovable || withoutFault(error))
    }
  }

  async #slot(address: Address, slot: Uint8Array): Promise<Uint8Array> {
    const key = `${address.toString()}_${hex(slot)}`
    const account = await this.#account(address)
    if (account === undefined) return empty
    const value = await this.#read(key, 'eth_getProof', [address.toString(), [hex(slot)]], answer => {
      const slots = walkTrie('Storage', hex(account.storageRoot))
      slots.add(parseProof(answer, 1).storage)
      return slots.get(slot)
    })
    return value === undefined ? empty : (RLP.decode(value) as Uint8Array)
  }

  async #account(address: Address): Promise<Account | undefined> {
    const text = address.toString()
    const entry = await this.#read(text, 'eth_getProof', [text, []], answer => {
      const accounts = walkTrie('Account', this.#block.stateRoot)
      accounts.add(parseProof(answer, 0).account)
      return accounts.get(address.bytes)
    })
    return entry && createAccountFromRLP(entry)
  }

  #read(
    key: string,
    method: string,
    params: readonly unknown[],
    verify: (answer: unknown) => Uint8Array | Promise<Uint8Array | undefined>,
  ): Promise<Uint8Array | undefined> {
    const known = this.#reads.get(key)
    if (known !== undefined) return known
    if (this.#reads.size >= readsMax) throw new Unprovable(`reads more than ${readsMax} values`)
    const read = this.#request(method, [...params, `0x${this.#block.number.toString(16)}`], verify)
    this.#reads.set(key, read)
    return read
  }
}
