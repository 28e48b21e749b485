// What earlier releases cannot use, although they open the data. `inxt edge upgrade` checks that before it goes back.

import * as v from 'valibot'
import { isBefore } from '../../base/api/features.ts'
import { Fault, isFault } from '../../base/fault.ts'
import type { Unsupported } from './unsupported-in-050.ts'

/** As `inxt --version` prints it. Later commits had the same number. */
export const release050 = '0.5.0 (commit 5d75ee9)'

export const isUpTo050 = (release: string): boolean => release === release050 || isBefore(release, '0.5.0')

export const is060 = (release: string): boolean => release.startsWith('0.6.0 (commit 81fd706')

/** Returns a warning if the loss is accepted. Otherwise throws Fault edge/not-upgraded, unless nothing is found. */
export async function checkDataFor(
  release: '0.5.0' | '0.6.0',
  find: () => Promise<readonly Unsupported[]>,
  acceptsLoss: boolean,
): Promise<string | undefined> {
  let what: string
  try {
    const lines = (await find()).map(({ effect, names }) => `\n- ${effect}: ${names.join(', ')}.`)
    if (lines.length === 0) return undefined
    what = `release ${release} does not support all that this network uses:${lines.join('')}`
  } catch (error) {
    if (!isFault(error)) throw error
    what = `it is unknown whether release ${release} supports all that this network uses: ${error.message}`
  }
  if (acceptsLoss) return what
  throw new Fault('edge/not-upgraded', what, {
    meaning: 'The edge and its data are unchanged.',
    hint: `Do what "Go back to ${release}" in docs/upgrade.md says for each. To go back anyway, add --accept-loss.`,
  })
}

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
