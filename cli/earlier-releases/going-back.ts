// What release 0.5.0 cannot use, although it opens the data. `inxt edge upgrade` checks that before it goes back.

import * as v from 'valibot'
import { isBefore } from '../../base/api/features.ts'
import { Fault } from '../../base/fault.ts'

/** As `inxt --version` prints it. Later commits had the same number. */
export const release050 = '0.5.0 (commit 5d75ee9)'

export const isUpTo050 = (release: string): boolean => release === release050 || isBefore(release, '0.5.0')

export const lostIn050 =
  'this release does not answer for domains of `inxt domain add` or for a.ns.SUFFIX and b.ns.SUFFIX, ignores bans, ' +
  'and ignores or widens rules with a query. It refuses devices of members, and the secrets, DNS records and API ' +
  'tokens that came from them. If you use any of these, read "From 0.5.0" in docs/upgrade.md'

const resolverKeys =
  `listen dot doh tlsCert tlsKey page allow forward fallback router negativeTrustAnchor privateDomain
  cacheMb staleHours hosts block unblock records rules localRecords clients queryLog logDays passwordHash`.split(
    /\s+/,
  )
const clientKeys = ['name', 'addresses', 'usesCommonLists', 'block', 'rules']
const mapping = v.record(v.string(), v.unknown())

const keysBeyond = (known: readonly string[], value: unknown): string[] =>
  v.is(mapping, value) ? Object.keys(value).filter(key => !known.includes(key)) : []

/** `settings` is the parsed `file`. Fault edge/not-upgraded if the resolver of 0.5.0 would not start with it. */
export function requireResolverOf050(settings: unknown, file: string): void {
  if (!v.is(mapping, settings)) return
  const refused = [
    ...keysBeyond(resolverKeys, settings),
    ...[settings['clients']]
      .flat()
      .flatMap(client => keysBeyond(clientKeys, client).map(key => `${key} of a client`)),
    ...([settings['allow']].flat().includes('local') ? ['allow: local'] : []),
  ]
  if (refused.length === 0) return
  const names = [...new Set(refused)].join(', ')
  throw new Fault(
    'edge/not-upgraded',
    `the resolver of that release refuses these settings of ${file}: ${names}`,
    {
      meaning: 'This machine and its clients would have no DNS. Nothing was changed.',
      hint: 'Remove them, and list networks such as 192.168.1.0/24 in place of `local`. Then run the command again.',
    },
  )
}
