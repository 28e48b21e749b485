// `inxt domain claim|release|show`: binds a domain of the public DNS to a site, and shows what to enter at the
// registrar.
//
// A claim is a transaction. It takes effect when the domain is delegated to the printed name servers. The command
// selects edges by a hash of the domain, so it prints the same ones every time. `show` looks the domain up from the
// root servers, as edges do, and prints their result.

import { Fault } from '../../../base/fault.ts'
import { heldClaim, ownClaims } from '../../../client/domains/held-claim.ts'
import { teamOf } from '../../../client/domains/open-zone.ts'
import { requireNotReserved } from '../../../client/publish/reserved-labels.ts'
import { listClaims, listEdges } from '../../../client/registry-from-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { confirmContracts } from '../../../registry-contract/io/deployment/deploy-contracts.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'
import {
  claimCall,
  claimOf,
  inheritedClaimCall,
  releaseCall,
  requireDomain,
} from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { callAsTeam } from '../../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { nameServersOf } from '../../../registry-contract/names/name-servers.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { holderOf } from '../../../registry-contract/names/team.ts'
import { resultText, securityText } from '../../../resolver/delegation/explain-domain-problem.ts'
import { sendConfirmed } from '../../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { signerOf } from './describe-signer.ts'
import {
  answersFor,
  delegationOf,
  domainState,
  requireForeign,
  requireRoots,
  securityAt,
  silentServers,
} from './domain-lookup.ts'
import { keepZoneOf, requireMailMoved } from './keep-records.ts'
import { hostRecords, printContested, printHostRecords, printServers, printSilent } from './print-servers.ts'

interface SpendOptions extends AccountOptions {
  yes: boolean
  json: boolean
}

interface ShowOptions extends AccountOptions {
  json: boolean
  roots?: string
}

interface ClaimOptions extends SpendOptions {
  watch: boolean
  cname: boolean
  owner?: 'team' | 'wallet'
  roots?: string
}

export async function domainClaim(typed: string, site: string, options: ClaimOptions): Promise<void> {
  const roots = requireRoots(options.roots)
  const domain = requireDomain(typed)
  const { label } = await normalizeLabel(site)
  requireNotReserved(label)
  await using chain = await openChainFor(options)
  requireForeign(domain, chain.addresses.suffix)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, label)
  if (expiresAt <= (await chain.reader.now()) * 1000) {
    throw new Fault('input/invalid', `${label} has no owner now, so no domain can show it.`, {
      hint: `Register it first: inxt name register ${label}`,
    })
  }
  const terminal = options.json ? quiet : createTerminal()
  const { addresses } = chain
  let claimant: string | undefined
  const spent = await spend(chain, options, `claim ${domain} for ${label}`, async wallet => {
    const roster = addresses.builtIn ? undefined : (await teamOf(chain, owner)).rosterOf(owner)
    if (options.owner !== undefined && roster === undefined)
      throw new Fault(
        'input/invalid',
        `--owner is for sites of a team on an open network, and ${label} is none.`,
      )
    const chosen = options.owner && { team: owner, wallet: wallet.address }[options.owner]
    const existing = await ownClaim(chain, domain, wallet.address, chosen)
    const isByTeam = (roster?.member(wallet.address) ?? roster?.key(wallet.address)) !== undefined
    claimant = chosen ?? existing?.claim.owner ?? (isByTeam ? owner : wallet.address)
    const claim = claimOf(addresses, domain, claimant, label)
    if (existing?.claim.site === claim.site) return undefined
    if (existing !== undefined) await keepZoneOf(existing, chain, wallet, options)
    return existing?.isInherited
      ? inheritedClaimCall(addresses, claim, claim.site)
      : callOf(chain, claimant, wallet, claimCall(addresses, claim))
  })
  const claim = claimOf(addresses, domain, claimant!, label)
  const edges = await listEdges(chain)
  const servers = nameServersOf(claim, edges)
  const records = options.cname ? hostRecords(claim, `${label}.${addresses.suffix}`, servers) : undefined
  const silent = options.cname ? [] : await silentServers(domain, servers, edges)
  const watch = async (): Promise<void> => {
    if (!options.watch) return
    const { watchDomain } = await import('./watch.ts')
    await watchDomain({ claim, servers: records ? [] : servers, edges, roots }, terminal)
  }
  if (options.json) {
    await watch()
    return printJson({
      domain,
      site: label,
      siteOwner: owner,
      token: claim.token,
      servers,
      silent,
      ...(records && { records }),
      transaction: spent.transaction,
    })
  }
  if (records === undefined) {
    terminal.line(`\n  If ${domain} has mail or other records, copy them first: inxt domain import ${domain}`)
    printServers(terminal, claim, servers)
    printSilent(terminal, silent)
    if ((await listClaims(chain, domain)).some(other => other.claim.owner !== claim.owner))
      printContested(terminal, claim)
  } else printHostRecords(terminal, records)
  terminal.line(`  \`inxt domain show ${domain}\` shows what edges see.${transactionText(spent)}\n`)
  await watch()
}

export async function domainRelease(
  typed: string,
  options: SpendOptions & { dropMx: boolean },
): Promise<void> {
  const domain = requireDomain(typed)
  await using chain = await openChainFor(options)
  const terminal = options.json ? quiet : createTerminal()
  const { addresses } = chain
  let isOfTeam = false
  const spent = await spend(chain, options, `release ${domain}`, async wallet => {
    const existing = await ownClaim(chain, domain, wallet.address)
    isOfTeam = existing?.isOfTeam ?? false
    if (existing === undefined) return undefined
    if (!options.dropMx) await requireMailMoved(existing, chain, options)
    return existing.isInherited
      ? inheritedClaimCall(addresses, existing.claim)
      : callOf(chain, existing.claim.owner, wallet, releaseCall(addresses, domain))
  })
  if (options.json) return printJson({ domain, ...spent })
  terminal.line(
    `\n  ${isOfTeam ? 'The team' : spent.payer} has no claim to ${domain} any more.${transactionText(spent)}\n`,
  )
}

/** On an open network, the account of a team makes its claims. A sequencer finds the claimant by itself. */
function callOf({ addresses }: OpenChain, claimant: string, wallet: Wallet, call: Call): Call {
  return addresses.builtIn || claimant === wallet.address ? call : callAsTeam(claimant, call)
}

/** Fault access/denied if the account made a claim that another one has inherited. */
async function ownClaim(chain: OpenChain, domain: string, account: string, claimant?: string) {
  const claims = (await listClaims(chain, domain)).filter(
    ({ claim }) => claim.owner === (claimant ?? claim.owner),
  )
  const own = await ownClaims(chain, claims, account)
  // The sequencer makes the same choice.
  const first = own.find(({ claim }) => claim.owner === account) ?? own[0]
  if (
    first !== undefined &&
    (await teamOf(chain, first.claim.owner)).rosterOf(first.claim.owner) !== undefined
  )
    return { ...first, isOfTeam: true, isInherited: false }
  const held = await heldClaim(chain, own, account, chain.edges)
  if (held !== undefined) return { ...held, isOfTeam: false, isInherited: held.claim.holders !== undefined }
  const passed = claims.find(({ claim }) => claim.owner === account)
  if (passed === undefined) return undefined
  throw new Fault('access/denied', `${holderOf(passed.claim)} has inherited your claim to ${domain}`, {
    hint: 'Only that member can move or release it.',
  })
}

interface Spent {
  readonly payer: string
  /** It is undefined if nothing had to be changed. */
  readonly transaction: string | undefined
}

function transactionText({ transaction }: Spent): string {
  return transaction === undefined ? ' No change was necessary.' : ` transaction ${transaction}`
}

/**
 * Shows the cost, asks for consent, and sends the transaction. `callFor` returns undefined if there is nothing to
 * change.
 */
async function spend(
  chain: OpenChain,
  options: SpendOptions,
  what: string,
  callFor: (wallet: Wallet) => Promise<Call | undefined>,
): Promise<Spent> {
  await confirmContracts(chain.rpc, chain.addresses, ['DomainClaims'])
  const wallet = await chain.openWallet()
  const payer = wallet.address
  const call = await callFor(wallet)
  if (call === undefined) return { payer, transaction: undefined }
  const { transaction } = await sendConfirmed(wallet, what, call, options)
  return { payer, transaction }
}

export async function domainShow(typed: string, options: ShowOptions): Promise<void> {
  const domain = requireDomain(typed)
  const roots = requireRoots(options.roots)
  await using chain = await openChainFor(options)
  const { claims: found, edges, finding, result: evaluated } = await domainState(chain, domain, roots)
  const claims = found.map(({ claim }) => claim)
  const rows = await Promise.all(
    found.map(async ({ claim, label = null }) => ({
      owner: holderOf(claim),
      isOfTeam: (await teamOf(chain, claim.owner)).rosterOf(claim.owner) !== undefined,
      site: label,
      token: claim.token,
    })),
  )
  const served = evaluated.kind === 'served' ? evaluated.claim : claims.length === 1 ? claims[0] : undefined
  const shown = found.find(({ claim }) => claim.owner === served?.owner)
  const signer = shown && (await signerOf(shown, chain, options))
  const parent = delegationOf(finding)
  const security =
    evaluated.kind === 'served' ? await securityAt(edges, domain, evaluated.delegation.ds) : undefined
  const isConfirmedByText = evaluated.kind !== 'served' && (await answersFor(edges, domain))
  if (options.json) {
    const result = {
      verdict: evaluated.kind,
      isConfirmedByText,
      says: resultText(evaluated),
      ...(security && { security }),
      ...(signer && { signing: signer.json }),
    }
    return printJson({ domain, claims: rows, ...result, ...parent })
  }
  const terminal = createTerminal()
  terminal.line(`\n  ${domain} ${resultText(evaluated)}\n`)
  if (isConfirmedByText)
    terminal.line(
      evaluated.kind === 'unclear'
        ? '  The edges answer for it nevertheless.\n'
        : '  The edges answer for it nevertheless, because a TXT record confirms the claim.\n',
    )
  if (rows.length === 0) terminal.line(`  Nobody has claimed it: inxt domain claim ${domain} <site>`)
  else {
    const table = rows.map(({ owner, isOfTeam, site, token }) => [
      isOfTeam ? `the team${chain.addresses.builtIn ? '' : ` ${owner}`}` : owner,
      site ?? '(an unregistered name)',
      token,
    ])
    terminal.table(['claimed by', 'for', 'token'], table)
  }
  if (parent.hosts.length > 0) {
    terminal.line()
    terminal.table(
      ['parent zone', 'addresses'],
      parent.hosts.map(({ host, addresses }) => [host, addresses.join(', ')]),
    )
    const count = parent.ds?.length
    const secure = count === 0 ? 'no DS: the zone is treated as unsigned' : `DS: ${parent.ds?.join(', ')}`
    terminal.line(`  ${count === undefined ? 'the servers of the parent disagree about DS' : secure}`)
  }
  const problem = security && securityText(security)
  if (problem !== undefined) terminal.line(`\n  ${terminal.paint('yellow', `${domain} ${problem}`)}`)
  if (security === 'secure')
    terminal.line('  It matches a key of the served zone, so resolvers can validate the zone.')
  if (signer !== undefined) terminal.line(`\n  ${signer.lines.join('\n  ')}`)
  if (claims.length === 1 && evaluated.kind !== 'served') {
    printServers(terminal, claims[0]!, nameServersOf(claims[0]!, edges))
  }
  terminal.line()
}
