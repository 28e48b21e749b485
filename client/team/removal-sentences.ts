// The warnings before a member is removed. Commands print them, and the dashboard draws them.

import type { Exposure } from '../theft/exposure.ts'
import { exposureWarnings, secretsOf, unreadOf } from '../theft/exposure-sentences.ts'
import type { EndingServices } from './ending-services.ts'
import type { KnownSecrets } from './known-secrets.ts'
import type { RemovalPlan } from './remove-member.ts'

/** A terminal and a page write lists and times differently. */
export interface Wording {
  readonly list: (items: readonly string[]) => string
  /** `at` is in ms since the epoch. */
  readonly time: (at: number) => string
}

export const sentenceIf = (
  { list }: Pick<Wording, 'list'>,
  items: readonly string[],
  text: (list: string) => string,
): string[] => (items.length === 0 ? [] : [text(list(items))])

/**
 * Edges check the publisher at each request, because a version runs with secrets (services/publish/kept-versions.ts).
 */
export const endingVersionsText = (leaver: string): string =>
  `Previews and earlier versions that ${leaver} or a revoked key published go offline. A rollback to ` +
  'such an earlier version still works.'

export type EndingKeys = Pick<RemovalPlan, 'keys' | 'deployKeys' | 'dnsKeys'>

export const keyTexts = ({ keys, deployKeys, dnsKeys }: EndingKeys): string[] => [
  ...keys.map(({ name }) => `the key ${name}`),
  ...deployKeys.map(({ site }) => `the deploy key of ${site}`),
  ...dnsKeys.map(({ domain, name }) => `the key ${name} of ${domain}`),
]

export function teamWarnings(
  plan: RemovalPlan & EndingServices & { readonly exposure?: Exposure; readonly knownSecrets?: KnownSecrets },
  wording: Wording,
): string[] {
  const { name, role } = plan.member
  const endOfLinked = role === 'edge' ? 'stay valid unless you revoke them' : 'are revoked too'
  return [
    ...sentenceIf(
      wording,
      plan.unreadSites,
      list => `No edge answers with the services of ${list}, so they are not listed.`,
    ),
    ...sentenceIf(
      wording,
      plan.followedKeys,
      list => `${list} follows a key. If that ends, its last version stays.`,
    ),
    ...sentenceIf(
      wording,
      role === 'edge' ? [] : plan.signedDomains,
      list =>
        `The team lacks the DNSSEC keys of ${list}. If \`inxt domain show\` says that ${name} has them, ` +
        'get the key folder, and run `inxt domain dns sign DOMAIN --to-team --keys FOLDER`.',
    ),
    ...sentenceIf(
      wording,
      plan.linkedDevices,
      list => `${name} linked these devices of colleagues, which ${endOfLinked}: ${list}.`,
    ),
    ...contentWarnings(plan, name, wording),
    ...(plan.exposure === undefined ? [] : exposureWarnings(name, plan.exposure)),
    ...(plan.knownSecrets === undefined ? [] : knownSecretWarnings(name, plan.knownSecrets)),
  ]
}

/** Lists are complete, because each entry needs an action. */
function knownSecretWarnings(name: string, known: KnownSecrets): string[] {
  const complete = { list: (items: readonly string[]) => items.join(', ') }
  return [
    ...sentenceIf(
      complete,
      known.signedDomains,
      list =>
        `${name} may have copies of the DNSSEC keys of ${list}, which resolvers trust until they are replaced. ` +
        'For each domain, run `inxt domain dns sign DOMAIN --roll ksk`, and then the same with `--roll zsk`.',
    ),
    ...(known.recoveryKeys?.map(
      partner =>
        `${name} may have the recovery key, which opens the backups at ${partner.name}. ` +
        `After the removal, run \`inxt partner key ${partner.id} --replace\`, and store the new key.`,
    ) ?? [`No edge has listed the partners, so it is unknown whether ${name} has a recovery key.`]),
    ...sentenceIf(
      complete,
      secretsOf(known),
      list =>
        `${name} could read the secrets of ${list}. Get new ones from their issuers. ` +
        'Set each with `inxt secret set`.',
    ),
    ...unreadOf(known),
  ]
}

function contentWarnings(plan: RemovalPlan, leaver: string, wording: Wording): string[] {
  const zones = plan.expiringZones.map(({ name, endsAtS }) => {
    const when = endsAtS === null ? 'when its signatures expire' : `at ${wording.time(1000 * endsAtS)}`
    return `${leaver} signed the zone file of ${name}. It stops resolving ${when}, unless it is renewed.`
  })
  const renewal =
    `A renewal needs the keys on the computer of ${leaver}. ` +
    'Get the key folder that `inxt domain zone keys` shows there, and run `inxt domain zone keep` with it.'
  return [
    ...zones,
    ...(zones.length > 0 ? [renewal] : []),
    ...sentenceIf(
      wording,
      plan.unreadDomains,
      list =>
        `No edge answers with the records of ${list}, so keys that ${leaver} made for it may end unlisted.`,
    ),
    ...plan.liveVersions.map(
      version =>
        `${version.by} published the live version of ${version.name}, ${version.root}. ` +
        'It reads the secrets until another is published.',
    ),
  ]
}
