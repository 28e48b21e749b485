// What commands and the dashboard say about a partnership and its changes.

import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import type { Partner, PartnerCopy } from '../../../services/partners/api.ts'

export const usualQuota = { diskBytes: 5 * 2 ** 30, trafficBytes: 100 * 2 ** 30 } as const

export const rulesNotice =
  'The partner can read the block and redirect rules of the mirrored sites, with their addresses.'

export const allDomainsNotice =
  'The partner also gets every domain that the team adds later, with all its records.'

export const partnerTrust = [
  'The partner gets the DNS records of the chosen domains, and their public static sites. It gets no secret or key.',
  'It also keeps encrypted backups of the network, which it cannot read.',
  rulesNotice,
  'Like any CDN, it sees the requests that it answers, and could alter those pages. It could also alter the answers ' +
    'of a zone without DNSSEC.',
] as const

export const lostRulesWarning =
  'Rules that were added after the backup are lost. Add them again first, or those sites are public and mirrored.'

const differenceLinesMax = 40

/** `difference` has the records that taking the copy would change. */
export function newerCopyLines(
  { kind, name, copiedAt = 0 }: PartnerCopy,
  difference: readonly string[],
): string[] {
  const time = new Date(copiedAt).toISOString().slice(0, 16).replace('T', ' ')
  const omitted = difference.length - differenceLinesMax
  return [
    `The ${kind} ${name} of ${time} UTC is newer there.`,
    ...difference.slice(0, differenceLinesMax).map(line => `  ${line}`),
    ...(omitted > 0 ? [`  and ${omitted} more`] : []),
  ]
}

/** Says what a change gives a partner, and takes from it. Fault input/invalid, so that nobody confirms in vain. */
export function changeNotices(
  partners: readonly Partner[],
  typed: string,
  domains?: readonly string[],
): string[] {
  const found = partnerToRemove(
    partners.filter(({ role }) => role === 'owner'),
    typed,
  )
  if (found === undefined)
    throw new Fault('input/invalid', 'there is no such partner, and this is not an invitation', {
      hint: 'Paste the whole invitation of the other team. `inxt partner list` shows the names of partners.',
    })
  const zones = found.copies.flatMap(({ kind, name, state }) =>
    kind === 'zone' && state !== 'excluded' ? name : [],
  )
  const lost = zones.filter(name => domains?.includes(name) === false)
  return [rulesNotice, ...(lost.length > 0 ? [`The partner stops serving ${lost.join(', ')}.`] : [])]
}

/** Takes a name or an id. Fault input/invalid if it is ambiguous, so that nobody confirms a removal in vain. */
export function partnerToRemove(partners: readonly Partner[], typed: string): Partner | undefined {
  const named = partners.filter(({ id, name }) => id === typed || name === typed)
  const active = named.filter(({ state }) => state !== 'ended')
  if (active.length < 2) return active[0] ?? named[0]
  const ids = active.map(
    ({ id, role }) => `${id} (${role === 'host' ? 'their copies here' : 'your copies there'})`,
  )
  throw new Fault('input/invalid', `${typed} has several partnerships: ${ids.join(', ')}`, {
    hint: 'Use one of these ids.',
  })
}

export function quotaChangeLines(before: Partner['quota'], after: Partner['quota']): string[] {
  if (before === undefined || after === undefined) return []
  const lineOf = (part: string, from: number, to: number): string[] =>
    from === to ? [] : [`The ${part} quota was ${sizeText(from)}, and is now ${sizeText(to)}.`]
  return [
    ...lineOf('disk', before.diskBytes, after.diskBytes),
    ...lineOf('traffic', before.trafficBytes, after.trafficBytes),
  ]
}
