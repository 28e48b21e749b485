// `inxt name register|renew|transfer|set`: changes a name after showing the cost.

import { Fault, isFault } from '../../../base/fault.ts'
import { counted } from '../../../base/text/counted.ts'
import { neverExpires } from '../../../base/text/name-expiry.ts'
import { keepEncrypted } from '../../../client/encryption/keep-encrypted.ts'
import {
  type ChangedName,
  changeName,
  dayText,
  type NameSession,
  renewName,
  requireHolder,
  transferName,
  unpublish,
} from '../../../client/names/change-name.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import { requireNotReserved } from '../../../client/publish/reserved-labels.ts'
import { edgesInRegistry, requireStored } from '../../../client/registry-from-edges.ts'
import type { SiteRequest } from '../../../client/site-request.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { type Call, zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { confirmExpenses } from '../../cost-confirmation.ts'
import { findNetwork, openChainFor } from '../../open-chain.ts'
import { siteLabel } from '../../project.ts'
import { requestOn } from '../../request-for.ts'
import { createTerminal, durationText, printJson, resultTerminal } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import type { SendingOptions, Step } from '../wallet/send-steps.ts'
import { hashOf } from './parse-contenthash.ts'

export type NameOptions = SendingOptions

/** With --print alone, a command acts for the owner of the name, if there is one. */
async function ownerToPrintFor(options: NameOptions, label: string): Promise<string | undefined> {
  if (!options.print || options.account !== undefined) return options.account
  await using chain = await openChainFor(options)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, label)
  return expiresAt === 0 ? undefined : owner
}

async function nameRequest(
  typed: string,
  options: NameOptions,
  { isNew = false } = {},
): Promise<SiteRequest> {
  const { label, shown } = await normalizeLabel(typed)
  const account = isNew ? options.account : await ownerToPrintFor(options, label)
  const request = requestOn(await findNetwork(options), { ...options, account })
  if (shown !== label) resultTerminal(options).line(`\n  ${shown} is ${label} in the DNS`)
  return { ...request, site: label }
}

function printChange({ applied, ...changed }: ChangedName, { json }: NameOptions): void {
  warnOfLateEdges(applied ?? {})
  if (json) {
    printJson({ ...changed, unconfirmedEdges: applied?.unconfirmedEdges })
    return
  }
  const { name, owner, expiresAt, sequence, transaction } = changed
  const { line } = createTerminal()
  line(
    `\n  ${name}: ${owner}${neverExpires(expiresAt) ? '' : `, until ${dayText(expiresAt)}`}, change ${sequence}`,
  )
  line(transaction === null ? '  No change was necessary.\n' : `  transaction ${transaction}\n`)
}

export async function nameRegister(
  typed: string,
  options: NameOptions & { years: number; content?: string; force: boolean },
): Promise<void> {
  const { years } = options
  const contenthash = options.content === undefined ? '0x' : hashOf(options.content, '--content')
  const request = await nameRequest(typed, options, { isNew: true })
  const changed = await changeName(request, async ({ chain, wallet, registrar, name }) => {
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
        what: `${durationText(restMs)} later: register for ${counted(years, 'year')}`,
        gas: gas.register,
        isGuess: true,
        inxt: rent,
      },
      ...(premium === 0n ? [] : [{ what: 'premium for a recently released name', gas: 0, inxt: premium }]),
    ]
    await confirmExpenses(wallet, expenses, options, await registrar.payment.balance())
    const done = `${name.label} is registered${chain.addresses.builtIn ? '' : ` for ${counted(years, 'year')}`}`
    return resultTerminal(options).step(done, report => {
      const words = {
        committing: () => `committing to ${name.label}`,
        waiting: (ms: number) => `waiting ${durationText(ms)} until the commitment can be used`,
        registering: () => done,
      }
      const progress = (step: keyof typeof words, waitMs: number): void => report(words[step](waitMs))
      return registrar.register(name.label, { years, contenthash, progress })
    })
  })
  printChange(changed, options)
}

export async function nameRenew(
  typed: string,
  options: NameOptions & { years: number; within?: number },
): Promise<void> {
  const { years, within: withinDays } = options
  printChange(await renewName({ ...(await nameRequest(typed, options)), years, withinDays }), options)
}

export async function nameTransfer(typed: string, toTyped: string, options: NameOptions): Promise<void> {
  const to = requireAddress(toTyped, 'an address')
  const request = await nameRequest(typed, options)
  const label = request.site
  // Standard error, so that the notice also appears with --json.
  const onAllowed = (): void =>
    createTerminal(process.stderr).line(
      `\n  The new owner gets the content and the zone of ${label}, and none of its secrets.` +
        '\n  Its encrypted functions, and the files that they guard, fail until the new owner publishes.' +
        '\n  Its stored values, cached responses, logs, statistics and volumes start empty, and the present ones are' +
        `\n  deleted later. This applies unless you have run: inxt name hand-over ${label} ${to}`,
    )
  printChange(await transferName({ ...request, to, onAllowed }), options)
}

/** `inxt rollback` brings it back. */
export async function unpublishSite(typed: string | undefined, options: NameOptions): Promise<void> {
  printChange(await unpublish(await nameRequest(await siteLabel(typed), options)), options)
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
  const set = async (session: NameSession) => {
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
    return session.send(steps)
  }
  const request = await nameRequest(typed, options)
  printChange(await changeName(request, set, { changesAccess: delegate !== undefined }), options)
}
