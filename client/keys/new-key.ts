// Creates an API token. The chain stores its account and its rights, and only the caller gets its secret.

import { randomBytes } from 'node:crypto'
import { Fault, isFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { isEdgeUrls, parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { refusalOf } from '../../registry-contract/names/rights.ts'
import { isKeyName, type KeyScope, keyScopes, type Sites } from '../../registry-contract/names/team-change.ts'
import { formatKeyToken, readKeyToken } from '../../registry-contract/signed/key-token.ts'
import type { AppliedChange } from '../access/await-access-change.ts'
import type { Admission } from '../domains/give-secrets.ts'
import { setUpTsig } from '../domains/tsig-of-key.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type KeySession, type KeyTeam, requireKeyTeam, sendChange } from './key-team.ts'

export interface KeyTerms {
  readonly name: string
  /** Sites that the key covers, including their domains. */
  readonly sites: Sites
  /** Additional domains for the scope `dns`. */
  readonly domains: readonly string[]
  readonly scopes: readonly KeyScope[]
  /** Expiry time, in ms since the epoch. */
  readonly untilAt: number | null
}

export interface NewKey extends KeyTerms, AppliedChange {
  readonly account: string
  /** Secret token, which is not stored anywhere. */
  readonly token: string
  /** Present only for a key with the scope `dns`. */
  readonly tsig?: Awaited<ReturnType<typeof setUpTsig>>
  /** What the key cannot do yet. */
  readonly warnings: readonly string[]
}

/**
 * A key of an open network gets `gasWei`, and only `edges` get its TSIG secret. Faults: input/invalid, name/invalid,
 * access/denied, wallet/*, chain/*.
 */
export async function newKey(
  session: KeySession,
  typed: KeyTerms,
  gasWei = 0n,
  edges?: Admission,
): Promise<NewKey> {
  const { chain } = session
  const terms = requireTerms(typed)
  const { name, sites, domains, scopes, untilAt } = terms
  const keyTeam = await requireKeyTeam(session, sites === 'all' ? undefined : sites[0])
  const token = formatKeyToken(
    randomBytes(32),
    chain.addresses.suffix,
    isEdgeUrls(chain.rpc.url) ? parseEdgeUrls(chain.rpc.url) : [],
  )
  const { account, privateKey } = readKeyToken(token)!
  const change = {
    kind: 'key',
    account,
    name,
    sites,
    domains,
    scopes,
    ...(untilAt !== null && { untilAt }),
  } as const
  const { address } = keyTeam
  const warnings = address
    ? await foreignParts(chain, address, terms)
    : warningsOf(keyTeam, session.wallet.address.toLowerCase(), terms)
  const applied = await sendChange(session, `create the key ${name}`, keyTeam.callFor(change, privateKey))
  if (address !== undefined && gasWei > 0n) warnings.push(...(await sendGas(session, account, gasWei)))
  const made = { ...terms, account, token, ...applied, warnings }
  if (!scopes.includes('dns')) return made
  // The key exists by now, so the caller must get its token whatever happens.
  try {
    const onWarning = (text: string): void => void warnings.push(text)
    return { ...made, tsig: await setUpTsig(chain, { privateKey, team: address, edges, onWarning }) }
  } catch (error) {
    if (!isFault(error)) throw error
    return { ...made, warnings: [...warnings, `the key does not work for RFC 2136: ${error.message}`] }
  }
}

/** The key exists by now, so a failure is only a warning. */
async function sendGas({ wallet, send }: KeySession, account: string, wei: bigint): Promise<string[]> {
  const call = { to: account, data: '0x', value: `0x${wei.toString(16)}` }
  try {
    await (send?.(`send ${amountText(wei)} ETH to the key, for gas`, call) ?? wallet.send(call))
    return []
  } catch (error) {
    if (!isFault(error)) throw error
    return [`the key needs ETH at ${account} to publish, and may not have received any: ${error.message}`]
  }
}

/** A key of an open network has no right to what its team does not own. */
async function foreignParts(chain: OpenChain, team: string, { sites, domains }: KeyTerms): Promise<string[]> {
  const warnings: string[] = []
  for (const label of sites === 'all' ? [] : sites)
    if ((await readName(chain.reader, chain.addresses, label)).owner !== team)
      warnings.push(`the team does not own ${label} yet`)
  for (const domain of domains)
    if (!(await listClaims(chain, domain)).some(({ claim }) => claim.owner === team))
      warnings.push(`the team has not claimed ${domain} yet`)
  return warnings
}

/** Reads scopes that may be separated by commas. Fault input/invalid. */
export function parseKeyScopes(typed: readonly string[]): readonly KeyScope[] {
  const words = typed.flatMap(text => text.split(','))
  const unknown = words.find(word => !['all', ...keyScopes].includes(word))
  if (unknown === undefined) return keyScopes.filter(scope => words.includes(scope) || words.includes('all'))
  throw new Fault('input/invalid', `there is no scope ${JSON.stringify(unknown.slice(0, 40))}`, {
    hint: `The scopes are ${keyScopes.join(', ')} and all.`,
  })
}

/** Returns the terms without repetitions. Faults: input/invalid, name/invalid. */
export function requireTerms({ name, sites, domains, scopes, untilAt }: KeyTerms): KeyTerms {
  const refuse = (what: string, hint: string): never => {
    throw new Fault('input/invalid', what, { hint })
  }
  if (!isKeyName(name))
    refuse(
      `${JSON.stringify(name.slice(0, 60))} cannot be the name of a key`,
      'Use up to 40 characters of a-z, 0-9 and "-", such as github-actions.',
    )
  const hasSites = sites === 'all' || sites.length > 0
  const forSites = scopes.find(scope => scope !== 'dns')
  if (!hasSites && (domains.length === 0 || forSites !== undefined))
    refuse(
      `the scope ${forSites ?? 'dns'} needs a site${forSites ? '' : ' or a domain'}`,
      `Add --site NAME or --all-sites${forSites ? '' : ', or --domain DOMAIN'}.`,
    )
  if (domains.length > 0 && !scopes.includes('dns'))
    refuse('only the scope dns applies to a domain', 'Add --scope dns, or leave the domain out.')
  if (untilAt !== null && untilAt <= Date.now())
    refuse('the key would have expired already', 'Give a later date, or a duration such as 90d.')
  return {
    name,
    sites: sites === 'all' ? sites : [...new Set(sites)],
    domains: [...new Set(domains.map(requireDomain))],
    // The scope publish-previews adds nothing to publish.
    scopes: [...new Set(scopes)].filter(scope => scope !== 'publish-previews' || !scopes.includes('publish')),
    untilAt,
  }
}

/** A name that is unknown may be a typing error. The chain checks the maker's right to sites, but not to domains. */
function warningsOf({ team }: KeyTeam, maker: string, { sites, domains }: KeyTerms): string[] {
  const unregistered = sites === 'all' ? [] : sites.filter(label => team.ownersOf(label).length === 0)
  const problemOf = (domain: string): string | undefined => {
    const claim = team.claims().find(({ name }) => name === domain)
    if (claim === undefined && team.isPartial) return `${domain} is not one of your domains`
    if (claim === undefined) return `the team has not claimed ${domain} yet`
    const refusal = refusalOf(
      team,
      maker,
      'dns',
      { domain, label: team.labelOf(claim.site), owner: claim.owner },
      Date.now(),
    )
    return refusal && `the key cannot change ${domain}, because ${refusal}`
  }
  return [
    ...unregistered.map(label => `the name ${label} is not registered yet`),
    ...domains.flatMap(domain => problemOf(domain) ?? []),
  ]
}
