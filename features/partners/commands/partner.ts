// `inxt partner invite`, `add`, `list`, `key`, `quota`, `take` and `remove`.

import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { parseQuantity } from '../../../base/text/units.ts'
import { type AdministrationOptions, administrator } from '../../../cli/commands/network/administration.ts'
import { invitationText } from '../../../cli/commands/network/read-invitation.ts'
import { askerFor, requireConsent } from '../../../cli/cost-confirmation.ts'
import { isAttended } from '../../../cli/standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../../cli/terminal.ts'
import { withRegisteredEdges } from '../../../client/edges/registry-from-edges.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import type { Partner, PartnerCopy } from '../../../services/partners/api.ts'
import { isInvitation } from '../../../services/partners/partner-key.ts'
import { dayOf } from '../../../services/usage/api/usage.ts'
import { partnerTrust, quotaChangeLines } from '../client/partner-terms.ts'
import {
  addPartner,
  invitePartner,
  listPartners,
  type RecoveryKey,
  readRecoveryKey,
  removePartner,
  setPartnerQuota,
  type TakenCopy,
  takeFromPartner,
} from '../client/partners.ts'

type Options = AdministrationOptions & { readonly yes?: boolean }
type QuotaOptions = Options & { readonly disk?: string; readonly traffic?: string }

const stateTexts: Readonly<Record<Partner['state'], string>> = {
  invited: 'not used yet',
  current: 'current',
  behind: 'not current',
  unreachable: 'no contact',
  'owner-down': 'its servers are down',
  ended: 'ended',
}

const copyTexts: Readonly<Record<PartnerCopy['state'], string>> = {
  current: 'current',
  behind: 'not current',
  newer: 'newer at the partner',
  excluded: 'not mirrored',
  refused: 'refused',
}

async function requestOf(options: Options): Promise<SignedRequest> {
  return { ...(await administrator(options)).request, ask: askerFor(options) }
}

export async function partnerInvite(options: QuotaOptions): Promise<void> {
  const quota = quotaOf(options)
  const invited = await invitePartner({ ...(await requestOf(options)), ...quota })
  if (options.json) return printJson(invited)
  const { line, paint } = createTerminal()
  const day = dayOf(invited.expiresAt)
  line(`\n  Send this to the other team over a private channel. It works once, until ${day}.\n`)
  line(`  ${paint('cyan', `inxt partner add ${invited.invitation}`)}\n`)
  for (const text of partnerTrust) line(`  ${text}`)
  line(`\n  To revoke it: inxt partner remove ${invited.id}\n`)
}

export async function partnerAdd(
  typed: string,
  options: Options & { domain: string[]; allDomains?: boolean; webhook?: string },
) {
  const request = await requestOf(options)
  const partner = await invitationText(typed)
  const added = await addPartner({
    ...request,
    partner,
    domains: options.domain,
    allDomains: options.allDomains,
    webhook: options.webhook,
  })
  if (added.problems.length > 0) process.exitCode = 1
  if (options.json) return printJson(added)
  // The log of a script must not get the key.
  const isKeyDue = process.stdout.isTTY && isInvitation(partner) && added.backup?.count === 0
  const lacksOnlyKey = isKeyDue && added.backup?.problem?.includes('inxt partner key')
  print(lacksOnlyKey ? { ...added, backup: undefined } : added)
  const { line } = createTerminal()
  if (added.copies.some(({ kind, state }) => kind === 'site' && state === 'excluded'))
    line('\n  The DNS records of sites that are not mirrored survive, but their pages need your own servers.')
  if (added.state !== 'current')
    line('\n  The settings are stored, and the edges keep trying. `inxt partner list` shows the progress.')
  if (isKeyDue) printKey(await readRecoveryKey({ ...request, partner: added.id }))
  else line('')
}

export async function partnerKey(
  partner: string,
  options: Options & { readonly replace?: boolean },
): Promise<void> {
  const request = await requestOf(options)
  if (options.replace) {
    printWarning(
      'a new key cannot fetch the earlier backups, and its first backup lacks the volumes of applications. ' +
        `To include them, run this on the server afterwards: sudo inxt edge backup --partner ${partner}`,
    )
    await requireConsent(options.yes || !isAttended())
  }
  const key = await readRecoveryKey({ ...request, partner, replace: options.replace })
  if (options.json) return printJson(key)
  printKey(key)
  if (options.replace)
    createTerminal().line(
      '  Keep the old key for older archives. The partner revokes it after the next backup.\n',
    )
}

function printKey({ partner, recoveryKey }: RecoveryKey): void {
  const { line, paint } = createTerminal()
  line(`\n  This recovery key opens your daily backups at ${partner}, with all secrets of the network:\n`)
  line(`    ${paint('cyan', recoveryKey)}\n`)
  line('  Store it away from your servers, and never give it to the partner.')
  line('  One server makes the backups. They lack application volumes, and data held only by other servers.')
  line('  Check that the first backup has arrived: inxt partner list')
  line(`  To recover on an empty server: sudo inxt edge restore --partner ${partner}\n`)
}

export async function partnerList(options: Options): Promise<void> {
  const partners = await listPartners(await requestOf(options))
  if (options.json) return printJson({ partners })
  const { line } = createTerminal()
  if (partners.length === 0)
    line('\n  This network has no partners. `inxt partner invite` offers space to one.')
  for (const partner of partners) print(partner)
  line('')
}

export async function partnerQuota(partner: string, options: QuotaOptions): Promise<void> {
  if (options.disk === undefined && options.traffic === undefined)
    throw new Fault('input/invalid', 'specify --disk, --traffic or both')
  const quota = quotaOf(options)
  const changed = await setPartnerQuota({ ...(await requestOf(options)), partner, ...quota })
  if (options.json) return printJson(changed)
  const { line } = createTerminal()
  const changes = quotaChangeLines(changed.previousQuota, changed.quota)
  if (changes.length > 0) line(`\n  ${changes.join('\n  ')}`)
  print(changed)
  line('')
}

export async function partnerRemove(partner: string, options: Options): Promise<void> {
  const removed = await removePartner({ ...(await requestOf(options)), partner })
  if (options.json) return printJson(removed)
  print(removed)
  createTerminal().line('')
}

export async function partnerTake(partner: string, options: Options & { discard: boolean }): Promise<void> {
  const request = await requestOf(options)
  const network = await withRegisteredEdges(request.network)
  const copies = await takeFromPartner({ ...request, network, partner, discard: options.discard })
  if (copies.some(({ error }) => error !== undefined)) process.exitCode = 1
  if (options.json) return printJson({ copies })
  printTaken(copies, options.discard ? 'discarded' : 'taken')
}

export function printTaken(copies: readonly TakenCopy[], success: string): void {
  const { line } = createTerminal()
  line(copies.length === 0 ? '\n  Nothing is newer at the partner.' : '')
  for (const { kind, name, difference, error } of copies) {
    const outcome = error === undefined ? success : `not taken: ${error}`
    line(printableText(`  ${kind} ${name}: ${outcome}`))
    for (const text of difference) line(`    ${printableText(text)}`)
  }
  line('')
}

function quotaOf({ disk, traffic }: QuotaOptions) {
  return { diskBytes: sizeOf('--disk', disk), trafficBytes: sizeOf('--traffic', traffic) }
}

function sizeOf(option: string, typed: string | undefined): number | undefined {
  if (typed === undefined) return undefined
  const bytes = parseQuantity(typed, 'bytes')
  if (bytes !== undefined && Number.isSafeInteger(bytes)) return bytes
  throw new Fault('input/invalid', `${option} needs a size such as 500MiB or 2GiB`)
}

function print(partner: Partner): void {
  const { id, name, role, state, quota, used, expiresAt, heardAt, copies, registrar, problems } = partner
  const { line, paint } = createTerminal()
  const row = (title: string, text: string): void =>
    line(`    ${paint('dim', title.padEnd(10))} ${printableText(text)}`)
  const ago = (at: number): string => `${durationText(Math.max(0, Date.now() - at))} ago`
  const direction = role === 'host' ? 'has copies here' : 'keeps your copies'
  const title = name === '' ? `The invitation ${id}` : `${name} (${id}) ${direction}`
  line(`\n  ${printableText(title)}: ${stateTexts[state]}`)
  if (state === 'invited' && expiresAt !== undefined) row('expires', dayOf(expiresAt))
  if (heardAt !== undefined) row('contact', ago(heardAt))
  if (quota !== undefined && used !== undefined && state !== 'ended') {
    row('disk', `${sizeText(used.diskBytes)} of ${sizeText(quota.diskBytes)}`)
    row('traffic', `${sizeText(used.trafficBytes)} of ${sizeText(quota.trafficBytes)} this month`)
  }
  if (partner.hasAllDomains) row('domains', 'all, including later ones')
  const { backup } = partner
  if (backup?.createdAt !== undefined)
    row('backup', `made ${ago(backup.createdAt)}; ${backup.count} stored, ${sizeText(backup.bytes)}`)
  else if (backup !== undefined) row('backup', 'none yet')
  if (backup?.stateAt !== undefined) row('state', `last changed ${ago(backup.stateAt)}`)
  for (const copy of copies) {
    const facts = [
      copyTexts[copy.state],
      copy.copiedAt && `copied ${ago(copy.copiedAt)}`,
      copy.validUntilAt && `signed until ${dayOf(copy.validUntilAt)}`,
    ]
    const reason =
      copy.reason !== undefined && (copy.state === 'excluded' || role === 'host') ? `: ${copy.reason}` : ''
    row(copy.kind, `${copy.name}  ${facts.filter(Boolean).join(', ')}${reason}`)
  }
  for (const text of problems.concat(backup?.problem ?? [])) row('problem', text)
  for (const text of partner.warnings ?? []) row('warning', text)
  for (const text of registrar) row('registrar', text)
}
