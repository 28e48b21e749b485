// Changes a name by transactions: renewal, transfer, and taking its site offline.

import { Fault } from '../../base/fault.ts'
import { counted } from '../../base/text/counted.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { revertOf } from '../../registry-contract/io/wallet/contract-reader.ts'
import { renewalAttempt } from '../../registry-contract/io/wallet/encode-name-calls.ts'
import type { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import type { Receipt, Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type NormalizedLabel, normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { requireRight } from '../access/rights.ts'
import { createSteps } from '../operations/progress.ts'
import type { AsksFirst } from '../operations/question.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { replacingCall } from '../publish/point-name.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { Replacement } from '../publish/replaced-version.ts'
import { requireNotReserved } from '../publish/reserved-labels.ts'
import { warnOfSource } from '../publish/source-warning.ts'
import { confirmLaterVersion, type UndoOptions, undoArgsOf } from '../publish/undo.ts'
import { buyMissingInxt } from '../wallet/buy-inxt.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { requireAddress } from '../wallet/parse-address.ts'
import { type Step, sendSteps } from '../wallet/send-steps.ts'

/** The record of a name after a change. */
export interface ChangedName {
  readonly name: string
  readonly owner: string
  /** In ms since the epoch. */
  readonly expiresAt: number
  readonly sequence: number
  readonly contenthash: string
  readonly zonehash: string
  /** Null if no change was necessary. */
  readonly transaction: string | null
  /** Only a change of rights waits for the edges. */
  readonly applied?: AppliedChange
}

export interface RenewRequest extends SiteRequest {
  readonly years: number
  /** Renews only a name that expires within this many days. */
  readonly withinDays?: number | undefined
}

export interface TransferRequest extends SiteRequest {
  /** The address of the new owner. */
  readonly to: string
  /** Called when the transfer is known to be allowed, before any question. */
  readonly onAllowed?: () => void
}

export interface NameSession {
  readonly chain: OpenChain
  readonly wallet: Wallet
  readonly registrar: NameTransactions
  readonly name: NormalizedLabel
  /** Asks for consent to the cost, and returns the receipt of the last transaction. */
  send(steps: readonly Step[]): Promise<Receipt | undefined>
}

/** The label is validated before the passphrase is requested. */
export async function changeName(
  request: SiteRequest,
  action: (session: NameSession) => Promise<Receipt | undefined>,
  { changesAccess = false } = {},
): Promise<ChangedName> {
  const name = await normalizeLabel(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  const { wallet, registrar } = await chain.openRegistrar()
  const send: NameSession['send'] = async steps =>
    (await sendSteps(request, wallet, steps, await registrar.payment.balance())).at(-1)
  const { transaction = null, blockNumber = 0 } =
    (await action({ chain, wallet, registrar, name, send })) ?? {}
  const applied = changesAccess && (await confirmAtEdges(chain, blockNumber, createSteps(request.onProgress)))
  const { owner, expiresAt, sequence, contenthash, zonehash } = await readName(
    chain.reader,
    chain.addresses,
    name.label,
  )
  return {
    name: name.label,
    owner,
    expiresAt,
    sequence,
    contenthash,
    zonehash,
    transaction,
    ...(applied && { applied }),
  }
}

/** ECMA-262 section 21.4.1.1: the largest Date. An unknown contract may return any number. */
const instantMax = 8.64e15

export function dayText(at: number): string {
  return at > instantMax ? 'an unlimited date' : new Date(at).toISOString().slice(0, 10)
}

/** With a permit. A renewal cannot be estimated while the wallet lacks its rent. */
const renewalGas = 125_000

/** Extends the term of a name on an open network. Anybody may pay. Faults: input/invalid, wallet/*, chain/*. */
export function renewName(request: RenewRequest): Promise<ChangedName> {
  const { years, withinDays: within } = request
  return changeName(request, async session => {
    const { registrar, name } = session
    if (session.chain.addresses.builtIn !== undefined)
      throw new Fault('input/invalid', 'The names of a private network do not expire.', {
        hint: 'Nothing to do.',
      })
    const owner = await requireHolder(session)
    if (within !== undefined && !(await expiresWithin(session, within))) return undefined
    session.wallet.print?.(await registrar.calls.approveAndRenew(name.label, years))
    const { rent } = await registrar.price(name.label, years)
    const term = counted(years, 'year')
    const done = `${name.label} is renewed for ${term}`
    const what =
      owner === registrar.address ? `renew for ${term}` : `renew for ${term}, for its owner ${owner}`
    const expense = { what, gas: renewalGas, isGuess: true, inxt: rent }
    const hasBought = await buyMissingInxt(request, session.wallet, session.chain.addresses, [expense])
    const call = await registrar.calls.renew(name.label, years)
    const attempt = renewalAttempt(call, name.label, years)
    const sending = hasBought
      ? createSteps(request.onProgress).step(done, () => session.wallet.send(call, attempt))
      : session.send([{ what, done, call, attempt, inxt: rent }])
    return sending.catch(error => {
      throw termOr(error, name.label)
    })
  })
}

async function expiresWithin({ chain, registrar, name }: NameSession, days: number): Promise<boolean> {
  const [{ expiresAt }, nowS] = await Promise.all([registrar.record(name.label), chain.reader.now()])
  return expiresAt - Math.max(1000 * nowS, Date.now()) <= days * 86_400_000
}

function termOr(error: unknown, label: string): unknown {
  const revert = revertOf(error)
  if (revert?.error !== 'NameTermExceeded') return error
  const day = dayText(Number(revert.values['expiresAtMax']) * 1000)
  return new Fault('input/invalid', `${label} can be registered until ${day} at most.`, {
    hint: 'Renew it for fewer years.',
    cause: error,
  })
}

/** Gives a name to another account, without its data. Faults: access/denied, input/*, wallet/*, chain/*. */
export async function transferName(request: TransferRequest): Promise<ChangedName> {
  const to = requireAddress(request.to, 'an address')
  const transfer = async ({ chain, wallet, registrar, name: { label }, send }: NameSession) => {
    await requireRight(chain, wallet.address, 'manage', label)
    const { owner } = await registrar.record(label)
    if (to === owner) throw new Fault('input/invalid', `${label} belongs to ${to} already.`)
    const call = await registrar.calls.transfer(label, to, owner)
    request.onAllowed?.()
    await warnOfSource(chain, label, request.onWarning)
    // A private network has no cost to confirm.
    const needsConsent = chain.addresses.builtIn !== undefined && wallet.print === undefined
    if (needsConsent && !(await request.ask?.({ kind: 'consent', text: 'Continue?' })))
      throw new Fault('input/declined', 'Nothing was changed.')
    return send([{ what: `transfer to ${to}`, done: `${label} is transferred`, call }]).catch(error => {
      throw receiverOr(error, to)
    })
  }
  return changeName(request, transfer, { changesAccess: true })
}

function receiverOr(error: unknown, to: string): unknown {
  if (revertOf(error)?.error !== 'ERC721InvalidReceiver') return error
  return new Fault('input/invalid', `${to} is a contract that does not accept names.`, {
    hint: 'Give the address of an account, or of a contract that accepts ERC-721 tokens.',
    cause: error,
  })
}

export interface UnpublishedSite extends ChangedName, Pick<Replacement, 'undoArgs'> {
  readonly wasLive: boolean
}

/** Takes a site offline. Its name and its history stay. Faults: input/*, wallet/*, chain/*. */
export async function unpublish(request: SiteRequest & AsksFirst & UndoOptions): Promise<UnpublishedSite> {
  let before = '0x'
  const changed = await changeName(request, async session => {
    const { label } = session.name
    await requireHolder(session)
    before = (await session.registrar.record(label)).contenthash
    await confirmLaterVersion(request, session.chain, { label, contenthash: before }, '0x')
    const call = await (request.ifLive === undefined
      ? session.registrar.calls.setContenthash(label, '0x')
      : replacingCall(session, label, before, '0x'))
    const details = [
      `Visitors will no longer reach ${label}, at any of its domains, nor its earlier versions.`,
    ]
    const question = { kind: 'consent', details, text: `Take ${label} offline?` } as const
    if (before !== '0x' && request.askFirst && !(await request.askFirst(question)))
      throw new Fault('input/declined', 'Nothing was changed.')
    return session.send([{ what: `take ${label} offline`, done: `${label} is unpublished`, call }])
  })
  const wasLive = before !== '0x'
  const undoArgs = undoArgsOf(changed.name, before, '0x')
  return { ...changed, wasLive, ...(undoArgs && { undoArgs }) }
}

/**
 * Returns the last owner. Rejects names that were never registered. Expired ones can still be renewed for some time,
 * which the contract checks.
 */
export async function requireHolder({ chain, name }: NameSession): Promise<string> {
  requireNotReserved(name.label)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, name.label)
  if (expiresAt > 0) return owner
  throw new Fault('input/invalid', `${name.label} is not registered.`, {
    hint: `Check the spelling, or register it: inxt name register ${name.label}`,
  })
}
