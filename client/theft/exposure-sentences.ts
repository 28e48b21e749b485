// What a server knew, in sentences: before its removal, and as tasks for people afterwards.

import type { Exposure } from './exposure.ts'

/** Lists are complete, because each entry needs an action. */
const about = (items: readonly string[], text: (list: string) => string): string[] =>
  items.length === 0 ? [] : [text(items.join(', '))]

export function secretsOf({ secrets }: Pick<Exposure, 'secrets'>): string[] {
  const sites = [...new Set(secrets.map(({ site }) => site))]
  return sites.map(
    site => `${site} (${secrets.flatMap(one => (one.site === site ? one.key : [])).join(', ')})`,
  )
}

export const unreadOf = ({ unread }: Pick<Exposure, 'unread'>): string[] =>
  about(unread, list => `No edge has listed the secrets or keys of ${list}. Check them yourself.`)

const serverKnowledge = (server: string): string =>
  `${server} keeps what it knew: TLS keys, secrets, passwords of rules, the URLs of the webhook and the heartbeat, ` +
  'the code of functions, stored data, and the settings of applications.'

export function exposureWarnings(server: string, exposure: Exposure): string[] {
  return [
    serverKnowledge(server),
    ...about(secretsOf(exposure), list => `It could read the secrets of ${list}.`),
    ...about(
      exposure.signedDomains,
      list => `It could get the zone-signing keys of ${list}, and the key-signing keys that the team keeps.`,
    ),
    ...about(exposure.keys, list => `It may have seen these keys: ${list}.`),
    ...about(exposure.members, list => `These members got their rights through it, and stay: ${list}.`),
    ...unreadOf(exposure),
    'If you distrust the server, replace its keys after the removal: run `inxt network replace-keys`. ' +
      'End any partnership before that, because the server can fetch later backups from a partner.',
  ]
}

export function tasksAfterTheft(exposure: Exposure, authorities: ReadonlySet<string>): string[] {
  return [
    'Remove the server from the parent zone and from registrars. `inxt doctor` shows the records.',
    'Run `sudo inxt edge join` on each remaining server, so that its own commands forget the removed one.',
    'End each partnership that the server knew with `inxt partner remove`. It can fetch the later backups there.',
    ...about(
      exposure.members,
      list =>
        `Remove those of these members that you do not know: ${list}. ` +
        'After you remove an edge, run this command again, because that edge has the new keys.',
    ),
    'Remove and invite again each member who has used a dashboard of the network since the theft.',
    'Look for changes by the thief with `inxt network history`, and for rules and secrets with ' +
      '`inxt network history SITE` for each site. Do so before you set secrets: only the last change of each is kept.',
    ...about(secretsOf(exposure), list => `Get new secrets from their issuers, and set them: ${list}.`),
    ...about(exposure.keys, list => `Revoke these keys, and create new ones: ${list}.`),
    ...unreadOf(exposure),
    'Replace the passwords of rules, Redis passwords, purge keys, pinning keys and the links of previews.',
    'Replace the URLs of the webhook and the heartbeat with `inxt network notify set`.',
    "Replace credentials in the code of functions, in stored data, in applications and in the server's settings.",
    ...about(
      exposure.signedDomains,
      list =>
        `Once the zone-signing keys are replaced, replace the key-signing keys and DS records of ${list} with ` +
        '`inxt domain dns sign --all --roll ksk`. Until then, the thief can forge answers with the old keys.',
    ),
    ...(authorities.has('acme')
      ? ['Search Certificate Transparency logs for other certificates of your hosts, and have those revoked.']
      : []),
    ...(authorities.has('local') ? ["Remove the server's local authority from browsers that trust it."] : []),
    'Make new backups, because earlier ones have the old keys.',
  ]
}
