// `inxt name register|renew|transfer|set`: changes a name after showing the cost.

import { Fault, isFault } from '../../../base/fault.ts'
import { neverExpires } from '../../../base/text/name-expiry.ts'
import { keepEncrypted } from '../../../client/encryption/keep-encrypted.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import { requireNotReserved } from '../../../client/publish/reserved-labels.ts'
import { warnOfSource } from '../../../client/publish/source-warning.ts'
import { edgesInRegistry, requireStored } from '../../../client/registry-from-edges.ts'
import { requireRight } from '../../../client/rights.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { type Call, revertOf, zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { renewalAttempt } from '../../../registry-contract/io/wallet/encode-name-calls.ts'
import type { NameTransactions } from '../../../registry-contract/io/wallet/name-transactions.ts'
import type { Receipt, Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { type NormalizedLabel, normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { confirmExpenses, requireConsent } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import {
  createTerminal,
  durationText,
  printJson,
  printWarning,
  quiet,
  type Terminal,
} from '../../terminal.ts'
import { confirmAccessChange } from '../confirm-access-change.ts'
import { requireAddress } from '../wallet/parse-address.ts'
import { type SendingOptions, type Step, sendSteps } from '../wallet/send-steps.ts'
import { hashOf } from './parse-contenthash.ts'

export type NameOptions = SendingOptions

interface NameSession {
  readonly chain: OpenChain
  readonly wallet: Wallet
  readonly registrar: NameTransactions
  readonly name: NormalizedLabel
  /** It prints nothing with --json. */
  readonly terminal: Terminal
}

/** It is the receipt of the last transaction, or undefined if none was necessary. */
type Outcome = Receipt | undefined

/** With --print alone, a command acts for the owner of the name, if there is one. */
async function ownerToPrintFor(options: NameOptions, label: string): Promise<string | undefined> {
  if (!options.print || options.account !== undefined) return options.account
  await using chain = await openChainFor(options)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, label)
  return expiresAt === 0 ? undefined : owner
}

/** Opens what every command needs, and closes it. The label is validated before the passphrase is requested. */
async function withSession(
  typed: string,
  options: NameOptions & { readonly changesAccess?: boolean; readonly isNew?: boolean },
  action: (session: NameSession) => Promise<Outcome>,
): Promise<void> {
  const name = await normalizeLabel(typed)
  const account = options.isNew ? options.account : await ownerToPrintFor(options, name.label)
  await using chain = await openChainFor({ ...options, account })
  const terminal = options.json ? quiet : createTerminal()
  if (name.shown !== name.label) terminal.line(`\n  ${name.shown} is ${name.label} in the DNS`)
  const { wallet, registrar } = await chain.openRegistrar()
  const outcome = await action({ chain, wallet, registrar, name, terminal })
  const { transaction = null, blockNumber = 0 } = outcome ?? {}
  const unconfirmedEdges = options.changesAccess
    ? await confirmAccessChange(chain, blockNumber, options)
    : undefined
  const { owner, expiresAt, sequence, contenthash, zonehash } = await readName(
    chain.reader,
    chain.addresses,
    name.label,
  )
  if (options.json) {
    const done = { name: name.label, owner, expiresAt, sequence, contenthash, zonehash, transaction }
    printJson({ ...done, unconfirmedEdges })
    return
  }
  terminal.line(
    `\n  ${name.label}: ${owner}${neverExpires(expiresAt) ? '' : `, until ${dayText(expiresAt)}`}, change ${sequence}`,
  )
  terminal.line(transaction === null ? '  No change was necessary.\n' : `  transaction ${transaction}\n`)
}

/** ECMA-262 section 21.4.1.1: the largest Date. An unknown contract may return any number. */
const instantMax = 8.64e15

export function dayText(at: number): string {
  return at > instantMax ? 'an unlimited date' : new Date(at).toISOString().slice(0, 10)
}

function yearsText(years: number): string {
  return years === 1 ? '1 year' : `${years} years`
}

export async function nameRegister(
  typed: string,
  options: NameOptions & { years: number; content?: string; force: boolean },
): Promise<void> {
  const { years } = options
  const contenthash = options.content === undefined ? '0x' : hashOf(options.content, '--content')
  const forNew = { ...options, isNew: true }
  await withSession(typed, forNew, async ({ chain, wallet, registrar, name, terminal }) => {
    requireNotReserved(name.label)
    await registrar.requireFree(name.label)
    if (!options.force) await warnIfUnserved(chain, contenthash)
    const [{ rent, premium }, restMs, gas] = await Promise.all([
      registrar.price(name.label, years),
      registrar.commitmentAgeMs(),
      registrar.registrationGas(contenthash !== '0x'),
    ])
    const expenses = [
      { what: 'commit', gas: gas.commit, inxt: 0n },
      {
        what: `${durationText(restMs)} later: register for ${yearsText(years)}`,
        gas: gas.register,
        isGuess: true,
        inxt: rent,
      },
      ...(premium === 0n ? [] : [{ what: 'premium for a recently released name', gas: 0, inxt: premium }]),
    ]
    await confirmExpenses(wallet, expenses, options, await registrar.payment.balance())
    const done = `${name.label} is registered${chain.addresses.builtIn ? '' : ` for ${yearsText(years)}`}`
    return terminal.step(done, report => {
      const words = {
        committing: () => `committing to ${name.label}`,
        waiting: (ms: number) => `waiting ${durationText(ms)} until the commitment can be used`,
        registering: () => done,
      }
      const progress = (step: keyof typeof words, waitMs: number): void => report(words[step](waitMs))
      return registrar.register(name.label, { years, contenthash, progress })
    })
  })
}

async function carryOut(
  { wallet, registrar }: NameSession,
  steps: readonly Step[],
  options: NameOptions,
): Promise<Outcome> {
  return (await sendSteps(wallet, steps, options, await registrar.payment.balance())).at(-1)
}

export async function nameRenew(
  typed: string,
  options: NameOptions & { years: number; within?: number },
): Promise<void> {
  const { years, within } = options
  await withSession(typed, options, async session => {
    const { registrar, name } = session
    if (session.chain.addresses.builtIn !== undefined)
      throw new Fault('input/invalid', 'The names of a private network do not expire.', {
        hint: 'Nothing to do.',
      })
    const owner = await requireHolder(session)
    if (within !== undefined && !(await expiresWithin(session, within))) return undefined
    session.wallet.print?.(await registrar.calls.approveAndRenew(name.label, years))
    const { rent } = await registrar.price(name.label, years)
    const call = await registrar.calls.renew(name.label, years)
    const term = yearsText(years)
    const done = `${name.label} is renewed for ${term}`
    const attempt = renewalAttempt(call, name.label, years)
    const what =
      owner === registrar.address ? `renew for ${term}` : `renew for ${term}, for its owner ${owner}`
    return carryOut(session, [{ what, done, call, attempt, inxt: rent }], options).catch(error => {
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

export async function nameTransfer(typed: string, toTyped: string, options: NameOptions): Promise<void> {
  const to = requireAddress(toTyped, 'an address')
  await withSession(typed, { ...options, changesAccess: true }, async session => {
    const { label } = session.name
    await requireRight(session.chain, session.wallet.address, 'manage', label)
    const { owner } = await session.registrar.record(label)
    if (to === owner) throw new Fault('input/invalid', `${label} belongs to ${to} already.`)
    const call = await session.registrar.calls.transfer(label, to, owner)
    // Standard error, so that the notice also appears with --json.
    createTerminal(process.stderr).line(
      `\n  The new owner gets the content and the zone of ${label}, and none of its secrets.` +
        '\n  Its encrypted functions, and the files that they guard, fail until the new owner publishes.' +
        '\n  Its stored values, cached responses, logs, statistics and volumes start empty, and the present ones are' +
        `\n  deleted later. This applies unless you have run: inxt name hand-over ${label} ${to}`,
    )
    await warnOfSource(session.chain, label, printWarning)
    // A private network has no cost to confirm.
    if (session.chain.addresses.builtIn !== undefined && !options.print) await requireConsent(options.yes)
    const transfer = { what: `transfer to ${to}`, done: `${label} is transferred`, call }
    return carryOut(session, [transfer], options).catch(error => {
      throw receiverOr(error, to)
    })
  })
}

function receiverOr(error: unknown, to: string): unknown {
  if (revertOf(error)?.error !== 'ERC721InvalidReceiver') return error
  return new Fault('input/invalid', `${to} is a contract that does not accept names.`, {
    hint: 'Give the address of an account, or of a contract that accepts ERC-721 tokens.',
    cause: error,
  })
}

/** A name that points to content without an edge would show an error page. */
async function requireServed(chain: OpenChain, contenthash: string): Promise<void> {
  const root = cidOf(contenthash)
  if (root !== undefined) await requireStored(chain, root)
}

/** For a new name a warning is enough, because its content may be published later. */
async function warnIfUnserved(chain: OpenChain, contenthash: string): Promise<void> {
  try {
    await requireServed(chain, contenthash)
  } catch (error) {
    if (!isFault(error)) throw error
    createTerminal(process.stderr).line(`\n  warning: ${error.message}, so the name will show an error page`)
  }
}

interface SetOptions extends NameOptions {
  force: boolean
  makePublic?: boolean
  content?: string
  zone?: string
  delegate?: string
  zoneDelegate?: string
}

/** Sends one transaction for each changed value. */
export async function nameSet(typed: string, options: SetOptions): Promise<void> {
  const { content, zone, delegate, zoneDelegate } = options
  await withSession(typed, { ...options, changesAccess: delegate !== undefined }, async session => {
    await requireHolder(session)
    const { calls } = session.registrar
    const { label } = session.name
    const steps: Step[] = []
    const add = (what: string, value: string, call: Call): unknown =>
      steps.push({ what: `set ${what}`, done: `${what} is ${value}`, call })
    if (content !== undefined) {
      const contenthash = hashOf(content, '--content')
      if (!options.force) await requireServed(session.chain, contenthash)
      const cid = cidOf(contenthash)
      if (cid !== undefined) {
        const next = {
          name: label,
          version: parseCid(cid),
          makePublic: options.makePublic,
          publisher: session.wallet.address,
        }
        await keepEncrypted(session.chain, await edgesInRegistry(session.chain), next)
      }
      add('content', content, await calls.setContenthash(label, contenthash))
    }
    if (zone !== undefined) add('zone', zone, await calls.setZonehash(label, hashOf(zone, '--zone')))
    const addressOf = (text: string): string =>
      text === 'none' ? zeroAddress : requireAddress(text, 'an address or none')
    if (delegate !== undefined) add('delegate', delegate, await calls.setDelegate(label, addressOf(delegate)))
    if (zoneDelegate !== undefined)
      add('zone delegate', zoneDelegate, await calls.setZoneDelegate(label, addressOf(zoneDelegate)))
    if (steps.length === 0) {
      throw new Fault('input/invalid', 'There is nothing to set.', {
        hint: 'Give --content, --zone, --delegate or --zone-delegate; `none` removes the value.',
      })
    }
    return carryOut(session, steps, options)
  })
}

/**
 * Returns the last owner. Rejects names that were never registered. Expired ones can still be renewed for some time,
 * which the contract checks.
 */
async function requireHolder({ chain, name }: NameSession): Promise<string> {
  requireNotReserved(name.label)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, name.label)
  if (expiresAt > 0) return owner
  throw new Fault('input/invalid', `${name.label} is not registered.`, {
    hint: `Register it first: inxt name register ${name.label}`,
  })
}
