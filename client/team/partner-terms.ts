// What commands and the dashboard say about a partnership before it begins.

export const usualQuota = { diskBytes: 5 * 2 ** 30, trafficBytes: 100 * 2 ** 30 } as const

export const partnerTrust = [
  'The host gets the DNS records of the chosen domains, and their public static sites. It gets no secret or key.',
  'Like any CDN, it sees the requests that it answers, and could alter those pages. It could also alter the answers ' +
    'of a zone without DNSSEC.',
] as const
