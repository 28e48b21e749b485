// The transactions of a publication: registers a free name and points it to the new content, after consent to the cost.
//
// Two people may publish under one name at once. A publication remembers the content that the name had when it began,
// and ends with a Fault if somebody else has changed it since, so that no version is replaced by accident. The
// sequencer of a private network refuses such a change. On Ethereum, the publication looks at its block afterwards.

import type { CID } from 'multiformats/cid'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault, isFault, unlessFault, withoutFault } from '../../base/fault.ts'
import { readAhead } from '../../base/io/read-ahead.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { decodeContenthash, encodeContenthash, formatCid } from '../../content/dag/cid.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { expectingContent } from '../../registry-contract/built-in/expected-content.ts'
import { devnetChainId, isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { estimateCommit, guessGas } from '../../registry-contract/io/wallet/fees.ts'
import {
  type NameTransactions,
  registrationGas,
} from '../../registry-contract/io/wallet/name-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { keyExpiry } from '../../registry-contract/names/key-expiry.ts'
import type { Action } from '../../registry-contract/names/rights.ts'
import { isPinSource } from '../../registry-contract/signed/pinning-key.ts'
import { deniedByTeam, publishingRefusal, readRights, type SiteRights } from '../access/rights.ts'
import type { Steps } from '../operations/progress.ts'
import { buyMissingInxt } from '../wallet/buy-inxt.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type ConfirmCost, type Expense, limitToShown } from '../wallet/gas-cost.ts'

export interface Account {
  readonly chain: OpenChain
  readonly wallet: Wallet
  readonly registrar: NameTransactions
}

export type { ConfirmCost }

/** Typical gas for setting a name's content for the first time. Later changes cost less. */
const contentGas = 90_000

/** `commitGas` is the result of `estimateCommit`. */
export function registrationExpense(name: string, commitGas: number, inxt: bigint): Expense {
  const { commit, register } = registrationGas(false, commitGas)
  return { what: `register ${name} for a year`, gas: commit + register, isGuess: true, inxt }
}

/** Guesses the cost of a call that cannot be estimated before the name is registered or cleared. */
export function pointingExpense(name: string, commitGas: number): Expense {
  return {
    what: `point ${name} to the new content`,
    gas: guessGas(contentGas, commitGas),
    isGuess: true,
    inxt: 0n,
  }
}

/** Encodes a CID. A string is already a contenthash. */
export function contenthashOf(root: CID | string): string {
  return typeof root === 'string' ? root : `0x${toHex(encodeContenthash(root))}`
}

export function sourceText(source: string): string {
  return isPinSource(source) ? 'the pins of its pinning key' : source
}

/** Returns words such as "follows mysite.eth", or undefined if the contenthash names no source. */
export function followsText(contenthash: string): string | undefined {
  const source = followedSource(contenthash)
  return source && `follows ${sourceText(source)}`
}

export function followsPins(contenthash: string): boolean {
  return isPinSource(followedSource(contenthash) ?? '')
}

/** Returns undefined for an empty hash (`0x`), and for other bytes that edges do not serve. */
export function cidOf(contenthash: string): string | undefined {
  return unlessFault(() => formatCid(decodeContenthash(fromHex(contenthash)!)))
}

/** A name that the wallet may change, as it was when the publication began. */
export interface OwnedName {
  readonly label: string
  readonly contenthash: string
  /** Whether an encrypted version follows a plain one, also if the site was offline in between. */
  readonly becomesEncrypted?: boolean
  /** Also set if no edge tells whether the last version was plain. */
  readonly mayBecomeEncrypted?: boolean
  /** Whether this publication registered the name, which had no previous owner. */
  readonly isNew?: boolean
}

/**
 * Makes sure that the wallet may publish under the name, or do `action`. A free name is registered. Transactions need
 * consent, except on a devnet and on a private network. `root` is undefined if the name will not be pointed to new
 * content. Faults: name/taken, access/denied, wallet/empty, wallet/refused.
 */
export async function ownName(
  account: Account,
  name: string,
  root: CID | string | undefined,
  confirm: ConfirmCost,
  steps: Steps,
  {
    action,
    onWarning,
    known,
  }: {
    /** Rights that the caller has just read. */
    readonly known?: SiteRights
    readonly action?: Action
    readonly onWarning?: ((text: string) => void) | undefined
  } = {},
): Promise<OwnedName> {
  const { chain, wallet, registrar } = account
  const rights = known ?? (await readRights(chain, name))
  const { isFree, roster } = rights
  const { owner, expiresAt, contenthash } = rights.record
  const refusal = publishingRefusal(rights, wallet.address, action)
  if (refusal !== undefined && roster !== undefined) throw deniedByTeam(refusal, roster, wallet.address)
  const isPrivate = isPrivateNetwork(chain.addresses)
  const signer = isPrivate ? 'key' : 'wallet'
  if (refusal !== undefined)
    throw new Fault('name/taken', `${name} belongs to ${rights.nameOf(owner)}`, {
      meaning: `The ${signer} ${registrar.address} is neither the owner of the name nor its deploy key.`,
      hint:
        `If it was a deploy key, it is revoked or replaced: ask the owner for \`inxt key deploy new ${name}\`. ` +
        'If the name is not yours, choose another one.',
    })
  const key = roster?.key(wallet.address.toLowerCase())
  const expiry = key && keyExpiry(key, Date.now())
  if (expiry) onWarning?.(`${expiry.cause}. ${expiry.hint}`)
  // Also rejects a name in its grace period, before anybody is asked for consent.
  if (isFree && !isPrivate) await registrar.requireFree(name)
  const { rent, premium } = isFree ? await registrar.price(name, 1) : { rent: 0n, premium: 0n }
  const before = isFree ? '0x' : contenthash.toLowerCase()
  const next = root === undefined || before === contenthashOf(root) ? undefined : contenthashOf(root)
  if (next !== undefined && followsText(before) !== undefined)
    await steps.note(`after this, ${name} no longer ${followsText(before)}`)
  const costsMoney = !isPrivate && chain.addresses.chainId !== devnetChainId
  const isPaid = costsMoney ? isFree || next !== undefined : isFree && !isPrivate
  if (isPaid && wallet.print === undefined) {
    const expenses = await expensesOf(account, name, isFree ? rent + premium : undefined, next)
    const hasBought = await buyMissingInxt({ confirm, steps }, wallet, chain.addresses, expenses)
    if (costsMoney && !hasBought) {
      const [gasPrice, balances] = await Promise.all([wallet.gasPrice(), chain.balancesOf(wallet.address)])
      await confirm({ expenses, gasPrice, ...balances, payer: wallet.address })
      limitToShown(wallet, { expenses, gasPrice })
    }
  }
  const role = isFree || owner === registrar.address ? 'is registered to' : 'can be published by'
  const allowed = roster
    ? `${rights.nameOf(wallet.address)} may publish the site ${name}`
    : `${name} ${role} this ${signer}`
  const isNew = await steps.step({ title: allowed, activity: 'registering the name' }, async rename => {
    if (!isFree) return false
    const price = isPrivate ? '' : `, ${amountText(rent + premium)} INXT for a year`
    const registered = `${name} was free and is registered${price}`
    const waiting = `${name}: waiting until the contract accepts the commitment`
    try {
      await registrar.register(name, { progress: step => rename(step === 'waiting' ? waiting : registered) })
      return expiresAt === 0
    } catch (error) {
      // Another publication with the same wallet may have registered the name meanwhile.
      if (!isFault(error)) throw error
      const now = await registrar.record(name)
      if (now.owner !== registrar.address && roster !== undefined && error.code === 'name/taken')
        throw new Fault('publish/conflict', `${name} was registered during this publication`)
      if (now.owner !== registrar.address || now.expiresAt === expiresAt) throw error
      rename(allowed)
      return false
    }
  })
  return { label: name, contenthash: before, isNew }
}

/** `price` is set if the name has to be registered, and `next` is the new content hash, if any. */
async function expensesOf(
  { chain, wallet, registrar }: Account,
  name: string,
  price: bigint | undefined,
  next: string | undefined,
): Promise<Expense[]> {
  if (price === undefined) {
    const gas = await wallet.estimate(await registrar.calls.setContenthash(name, next!))
    return [{ what: `point ${name} to the new content`, gas, inxt: 0n }]
  }
  const commitGas = await estimateCommit(wallet.estimate, chain.addresses)
  const registration = registrationExpense(name, commitGas, price)
  return next === undefined ? [registration] : [registration, pointingExpense(name, commitGas)]
}

export interface PointedName {
  readonly nameExpiresAt: number
  readonly sequence: number
  /** Undefined if the name already pointed to this version. */
  readonly transaction: string | undefined
  readonly blockNumber: number
  /** Whether the owner has published a zone for the name. */
  readonly hasZone: boolean
}

/** Short, because on an open network only this check keeps a colleague's publication from being replaced. */
const checkAgeMsMax = 300

/**
 * Sends a transaction unless the chain already names this version. Nothing is signed before `ready` resolves, but the
 * chain is read meanwhile. Faults: publish/conflict, and that of `ready`.
 */
export async function pointName(
  account: Account,
  { label, contenthash: expected }: OwnedName,
  root: CID | string,
  ready?: Promise<unknown>,
): Promise<PointedName> {
  const { chain, wallet } = account
  const contenthash = contenthashOf(root)
  const record = readAhead(() => readName(chain.reader, chain.addresses, label), checkAgeMsMax)
  const call = await replacingCall(account, label, expected, contenthash)
  if (contenthash !== expected) wallet.prepare?.(call)
  await ready
  const before = await record()
  const hasZone = before.zonehash !== '0x'
  const nameExpiresAt = before.expiresAt
  const present = before.contenthash.toLowerCase()
  if (present === contenthash)
    return { sequence: before.sequence, transaction: undefined, blockNumber: 0, hasZone, nameExpiresAt }
  if (present !== expected) throw conflict(label, present)
  const { transaction, blockNumber } = await wallet.send(call)
  if (!isPrivateNetwork(chain.addresses))
    await requireUncontested(chain, label, { blockNumber, replaced: expected, contenthash })
  return { sequence: before.sequence + 1, transaction, blockNumber, hasZone, nameExpiresAt }
}

/** Returns the call that changes the content of a name from `expected` to `next`. */
export async function replacingCall(
  { chain, registrar }: Account,
  label: string,
  expected: string,
  next: string,
): Promise<Call> {
  const call = await registrar.calls.setContenthash(label, next)
  return isPrivateNetwork(chain.addresses) ? expectingContent(call, expected) : call
}

/**
 * Of two changes in one block, the first fails here. If they are in different blocks, the second fails, because the
 * first may have reported success already. Fault publish/conflict.
 */
async function requireUncontested(
  { reader, addresses }: OpenChain,
  label: string,
  change: { readonly blockNumber: number; readonly replaced: string; readonly contenthash: string },
): Promise<void> {
  // An endpoint may lack the state of the block, as for a transaction that an earlier run has sent.
  const contentAt = async (block: number) =>
    (await readName(reader, addresses, label, block).catch(withoutFault))?.contenthash
  const [before, after] = await Promise.all([change.blockNumber - 1, change.blockNumber].map(contentAt))
  if (after !== undefined && after !== change.contenthash) throw conflict(label, after)
  if (before === undefined || before === change.replaced || before === change.contenthash) return
  const theirs = cidOf(before)
  throw new Fault(
    'publish/conflict',
    `your version of ${label} is live, but it has replaced another change`,
    {
      meaning: 'Somebody else changed the site while your transaction was waiting. They may not know.',
      hint: theirs
        ? `To restore their version: inxt rollback ${label} ${theirs}`
        : `See \`inxt history ${label}\`.`,
    },
  )
}

/** Fault publish/conflict if the name does not point to one of `roots` any more. */
export async function requirePointed(
  { chain }: Account,
  label: string,
  ...roots: (CID | string)[]
): Promise<void> {
  const { contenthash } = await readName(chain.reader, chain.addresses, label)
  if (!roots.map(contenthashOf).includes(contenthash.toLowerCase())) throw conflict(label, contenthash)
}

/** Fault publish/conflict if `root` was replaced after the change `since`. A node that lags shows earlier changes. */
export async function requireNotReplaced(
  { chain }: Account,
  label: string,
  root: CID | string,
  since: number,
) {
  const { contenthash, sequence } = await readName(chain.reader, chain.addresses, label)
  if (sequence >= since && contenthash.toLowerCase() !== contenthashOf(root))
    throw conflict(label, contenthash)
}

function conflict(label: string, contenthash: string): Fault {
  const now = cidOf(contenthash) ?? 'other content'
  return new Fault('publish/conflict', `${label} was pointed to ${now} during this publication`)
}
