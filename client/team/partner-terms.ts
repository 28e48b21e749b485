// What commands and the dashboard say about a partnership before they ask for consent.

import type { PartnerCopy } from '../../base/api/partners.ts'

export const usualQuota = { diskBytes: 5 * 2 ** 30, trafficBytes: 100 * 2 ** 30 } as const

export const partnerTrust = [
  'The host gets the DNS records of the chosen domains, and their public static sites. It gets no secret or key.',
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
