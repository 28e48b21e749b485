// `inxt name register|renew|transfer|set`: changes a name after showing the cost.

import { findNetwork } from '../../../client/io/find-network.ts'
import {
  type ChangedName,
  dayText,
  renewName,
  transferName,
  unpublish,
} from '../../../client/names/change-name.ts'
import { registerName } from '../../../client/names/register-name.ts'
import { type SetNameRequest, setName } from '../../../client/names/set-name.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { neverExpires } from '../../../registry-contract/names/name-expiry.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { startProgress } from '../../brief-progress.ts'
import { askerAtTerminal, type SendingOptions } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import { requestOn } from '../../request-for.ts'
import { createTerminal, printJson, resultTerminal } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { commandText, printOutcome } from '../publish/print-outcome.ts'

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
  const until = neverExpires(expiresAt) ? '' : `, until ${dayText(expiresAt)}`
  line(`\n  ${name}: ${owner}${until}, change ${sequence}`)
  line(transaction === null ? '  No change was necessary.\n' : `  transaction ${transaction}\n`)
}

export async function nameRegister(
  typed: string,
  options: NameOptions & { years: number; content?: string; force: boolean },
): Promise<void> {
  const { years, content, force } = options
  const request = await nameRequest(typed, options, { isNew: true })
  const onWarning = (text: string): void => createTerminal(process.stderr).line(`\n  warning: ${text}`)
  const changed = await registerName({ ...request, years, content, force, onWarning })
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
        '\n  Its rules stay in a private network. In an open one they end, and no longer protect its pages.' +
        '\n  Its encrypted functions, and the files that they guard, fail until the new owner publishes.' +
        '\n  On an open network, so does a whole site with an origin or with protected files.' +
        '\n  Its stored values, cached responses, logs, statistics and volumes start empty, and the present ones are' +
        `\n  deleted later. This applies unless you have run: inxt name hand-over ${label} ${to}`,
    )
  printChange(await transferName({ ...request, to, onAllowed }), options)
}

export async function unpublishSite(
  typed: string | undefined,
  options: NameOptions & { verbose?: boolean; ifLive?: string },
): Promise<void> {
  const label = await siteLabel(typed)
  const request = await nameRequest(label, options)
  using terminal = startProgress(`Taking ${label} offline`, options)
  const done = await unpublish({
    ...request,
    onProgress: terminal.onProgress,
    askFirst: askerAtTerminal(options),
    ifLive: options.ifLive,
  })
  if (options.json) return printJson(done)
  if (options.verbose) terminal.line(`  transaction ${done.transaction}`)
  const headline = done.wasLive
    ? `Took ${label} offline. Its name and its history remain.`
    : `${label} was offline already`
  printOutcome(terminal, headline, { Undo: done.undoArgs && commandText(done.undoArgs, options) })
}

export async function nameSet(
  typed: string,
  options: NameOptions & Omit<SetNameRequest, keyof SiteRequest>,
): Promise<void> {
  printChange(await setName({ ...options, ...(await nameRequest(typed, options)) }), options)
}
