// `inxt key new|list|revoke`: API tokens, which programs use instead of a member's key.

import { Fault } from '../../../base/fault.ts'
import { counted, listed } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { parseAmount } from '../../../base/text/token-amount.ts'
import { parseAdmission } from '../../../client/domains/give-secrets.ts'
import {
  createKey,
  type KeyRequest,
  type KeysRequest,
  listKeys,
  revokeKey,
} from '../../../client/keys/key-requests.ts'
import type { ListedKey } from '../../../client/keys/list-keys.ts'
import type { NewKey } from '../../../client/keys/new-key.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { readProject, siteLabel } from '../../../client/project/read-project.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { keyScopeTexts } from '../../../registry-contract/names/team-change.ts'
import type { SendingOptions } from '../../cost-confirmation.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { chainRequestFor } from '../../request-for.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { warnOfLateEdges } from '../confirm-access-change.ts'
import { timeText } from '../publish/publication-options.ts'

interface NewOptions extends SendingOptions {
  readonly site: readonly string[]
  readonly allSites: boolean
  readonly domain: readonly string[]
  readonly scope: readonly string[]
  readonly expires?: number
  readonly edges?: string
  readonly eth?: string
}

async function keysRequest(
  options: AccountOptions & { readonly json: boolean; readonly team?: string },
): Promise<KeysRequest> {
  return { ...(await chainRequestFor(options)), team: options.team }
}

export async function keyNew(name: string, options: NewOptions): Promise<void> {
  const terms = await termsOf(options)
  const gasWei = options.eth === undefined ? undefined : requireAmount(options.eth)
  const edges = options.edges === undefined ? undefined : parseAdmission(options.edges)
  const request = await keysRequest(options)
  const addresses = await addressesOf(request.network)
  const made = await createKey({ ...request, name, ...terms, gasWei, edges })
  warnOfLateEdges(made)
  for (const warning of made.warnings) printWarning(warning)
  if (options.json) return printJson(made)
  const { line, paint } = createTerminal()
  line(`\n  ${paint('cyan', made.token)}\n`)
  line('  This is the only time that the token is shown. Store it as the secret INXT_KEY.')
  const until = made.untilAt === null ? 'until it is revoked' : `until ${timeText(made.untilAt)}`
  line(`  For ${reachText(made)}, ${until}, the key ${name} can:`)
  for (const scope of made.scopes) line(`  - ${keyScopeTexts[scope]}`)
  line()
  if (addresses.builtIn === undefined) line(`  It pays its gas from ${made.account}.`)
  for (const text of usesOf(made, addresses)) line(`  ${text}`)
  line(`  \`inxt key revoke ${name}\` revokes it.\n`)
}

function requireAmount(eth: string): bigint {
  const wei = eth === '0' ? 0n : parseAmount(eth)
  if (wei !== undefined) return wei
  throw new Fault('input/invalid', `--eth: ${JSON.stringify(eth)} is not an amount`)
}

async function termsOf(
  options: NewOptions,
): Promise<Pick<KeyRequest, 'sites' | 'domains' | 'scopes' | 'untilAt'>> {
  const { allSites, scope, expires: untilAt } = options
  const typed = options.site.flatMap(text => text.split(','))
  const domains = options.domain.flatMap(text => text.split(','))
  if (allSites && typed.length > 0) throw new Fault('input/invalid', '--all-sites takes no --site')
  const ofProject = allSites || typed.length + domains.length > 0 ? undefined : (await readProject()).name
  const labels = await Promise.all((ofProject === undefined ? typed : [undefined]).map(siteLabel))
  const usual = [
    ...(allSites || labels.length > 0 || domains.length === 0 ? ['publish'] : []),
    ...(domains.length > 0 ? ['dns'] : []),
  ]
  return { sites: allSites ? 'all' : labels, domains, scopes: scope.length > 0 ? scope : usual, untilAt }
}

function usesOf({ sites, domains, scopes, tsig }: NewKey, addresses: Addresses): string[] {
  const site = (sites === 'all' ? undefined : sites[0]) ?? 'SITE'
  const purgeUrl = `https://${site}.${addresses.suffix}/.well-known/inxt/purge/${site}`
  // The edges of an open network belong to other operators, who must never get the token.
  const isPrivate = addresses.builtIn !== undefined
  const uses = {
    publish: [
      `INXT_KEY=… inxt publish FOLDER ${site}`,
      'Code that it publishes can read the secrets and stored values of the site.',
    ],
    purge: isPrivate
      ? [`curl -H "Authorization: Bearer $INXT_KEY" --json '{"urls": ["/"]}' ${purgeUrl}`]
      : [`INXT_KEY=… inxt purge ${site} /`],
    values: [
      isPrivate
        ? `Redis takes ${site} as the user, and the token as the password.`
        : `INXT_KEY=… inxt redis ${site}`,
    ],
    pin: isPrivate
      ? [`After \`inxt key pin ${site}\`, the pinning service of the site accepts the token too.`]
      : [`INXT_KEY=… inxt key pin ${site}`],
    dns: [
      `INXT_KEY=… inxt domain dns list ${domains[0] ?? 'DOMAIN'}`,
      ...(tsig
        ? [`For RFC 2136, the TSIG key is ${tsig.name}, with ${tsig.algorithm} and the secret ${tsig.secret}`]
        : []),
    ],
  }
  return Object.entries(uses).flatMap(([scope, lines]) => (scopes.some(one => one === scope) ? lines : []))
}

function reachText({ sites, domains }: Pick<ListedKey, 'sites' | 'domains'>): string {
  return listed([...(sites === 'all' ? ['all sites'] : sites), ...domains])
}

export async function keyList(
  options: AccountOptions & {
    readonly json: boolean
    readonly site?: string
    readonly team?: string
    readonly all: boolean
  },
): Promise<void> {
  const site = options.site === undefined ? undefined : await siteLabel(options.site)
  const list = await listKeys({ ...(await keysRequest(options)), site, hasEnded: options.all })
  for (const warning of list.warnings) printWarning(warning)
  if (options.json) return printJson(list)
  const { line, table } = createTerminal()
  line()
  if (list.keys.length + list.unreadDomains.length === 0)
    line(`  There are no keys. Create one: inxt key new NAME --site ${site ?? 'SITE'}`)
  else table(['key', 'for', 'scopes', 'expires', 'made by', 'made', 'last used'], list.keys.map(rowOf))
  const ends = ['purge', 'redis'].map(kind => `\`inxt key revoke ${kind}:${site ?? 'SITE'}\``).join(' and ')
  line(`\n  Purge keys and Redis passwords are not stored. ${ends} revoke them.`)
  const { purge = 0, redis = 0 } = list.revocations ?? {}
  if (purge + redis > 0)
    line(
      `  The purge keys were revoked ${counted(purge, 'time')}, and the passwords ${counted(redis, 'time')}.`,
    )
  line()
}

function rowOf(key: ListedKey): string[] {
  const { name, account, scopes, state, untilAt, madeBy, madeAt, usedAt } = key
  return [
    name,
    reachText(key),
    scopes.join(','),
    state === 'valid' ? (untilAt === null ? 'never' : timeText(untilAt)) : state,
    madeBy ?? '',
    madeAt === null ? '' : timeText(madeAt),
    usedAt === null ? (account === null ? 'not recorded' : 'never') : timeText(usedAt),
  ].map(printableText)
}

export async function keyRevoke(name: string, options: SendingOptions): Promise<void> {
  const revoked = await revokeKey({ ...(await keysRequest(options)), name })
  warnOfLateEdges(revoked)
  for (const { site, cid, follows } of revoked.liveVersions)
    printWarning(
      cid === null
        ? `${site} still ${follows}, and this key may have chosen its version. To end this: inxt follow ${site} --stop`
        : `This key published the live version of ${site}, ${cid}, which can still read the secrets. If ` +
            'you distrust the key, publish a version that you trust before you replace them.',
    )
  for (const site of revoked.unreadSites)
    printWarning(`It is unknown who published the live version of ${site}. Check \`inxt history ${site}\`.`)
  if (revoked.stoppedTransfers.length > 0)
    printWarning(`Zone transfers with ${listed(revoked.stoppedTransfers)} stop until they get another key.`)
  if (options.json) return printJson(revoked)
  createTerminal().line(
    `\n  ${name} ${revoked.isChanged ? 'is revoked' : 'is not in use, so nothing was changed'}.\n`,
  )
}
