// `inxt domain claim|release|show`: binds a domain of the public DNS to a site, and shows what to enter at the
// registrar.
//
// `show` looks the domain up from the root servers, as edges do, and prints their result.

import { claimDomain, releaseDomain } from '../../../client/domains/claim-domain.ts'
import {
  answersFor,
  delegationOf,
  domainState,
  requireRoots,
  securityAt,
} from '../../../client/domains/domain-lookup.ts'
import { teamOf } from '../../../client/domains/open-zone.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { nameServersOf } from '../../../registry-contract/names/name-servers.ts'
import { holderOf } from '../../../registry-contract/names/team.ts'
import { resultText, securityText } from '../../../resolver/delegation/explain-domain-problem.ts'
import { type AccountOptions, findNetwork, openChainFor } from '../../open-chain.ts'
import { requestOn } from '../../request-for.ts'
import { createTerminal, printJson, resultTerminal } from '../../terminal.ts'
import { signerOf } from './describe-signer.ts'
import { printContested, printHostRecords, printServers, printSilent } from './print-servers.ts'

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

export async function domainClaim(typed: string, name: string, options: ClaimOptions): Promise<void> {
  const roots = requireRoots(options.roots)
  const domain = requireDomain(typed)
  const terminal = resultTerminal(options)
  const request = requestOn(await findNetwork(options), options)
  const claimed = await claimDomain({
    ...request,
    domain,
    site: name,
    cname: options.cname,
    owner: options.owner,
  })
  const { claim, site, siteOwner, servers, silent, records, transaction } = claimed
  const watch = async (): Promise<void> => {
    if (!options.watch) return
    const { watchDomain } = await import('./watch.ts')
    await using chain = await openChainFor(options)
    await watchDomain(
      { claim, servers: records ? [] : servers, edges: await listEdges(chain), roots },
      terminal,
    )
  }
  if (options.json) {
    await watch()
    return printJson({ domain, site, siteOwner, token: claim.token, servers, silent, records, transaction })
  }
  if (records === undefined) {
    terminal.line(`\n  If ${domain} has mail or other records, copy them first: inxt domain import ${domain}`)
    printServers(terminal, claim, servers)
    printSilent(terminal, silent)
    if (claimed.isContested) printContested(terminal, claim)
  } else printHostRecords(terminal, records)
  terminal.line(`  \`inxt domain show ${domain}\` shows what edges see.${transactionText(transaction)}\n`)
  await watch()
}

export async function domainRelease(
  typed: string,
  options: SpendOptions & { dropMx: boolean },
): Promise<void> {
  const domain = requireDomain(typed)
  const request = requestOn(await findNetwork(options), options)
  const { payer, transaction, isOfTeam } = await releaseDomain({ ...request, domain, dropMx: options.dropMx })
  if (options.json) return printJson({ domain, payer, transaction })
  createTerminal().line(
    `\n  ${isOfTeam ? 'The team' : payer} has no claim to ${domain} any more.${transactionText(transaction)}\n`,
  )
}

function transactionText(transaction: string | undefined): string {
  return transaction === undefined ? ' No change was necessary.' : ` transaction ${transaction}`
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
  const signer = shown && (await signerOf(shown, chain, await findNetwork(options)))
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
  const problem =
    security === 'island' && signer?.json.hasLeft
      ? 'is signed, but its parent has no DS record: replace the key before you add one'
      : security && securityText(security)
  if (problem !== undefined) terminal.line(`\n  ${terminal.paint('yellow', `${domain} ${problem}`)}`)
  if (security === 'secure')
    terminal.line('  It matches a key of the served zone, so resolvers can validate the zone.')
  if (signer !== undefined) terminal.line(`\n  ${signer.lines.join('\n  ')}`)
  if (claims.length === 1 && evaluated.kind !== 'served') {
    printServers(terminal, claims[0]!, nameServersOf(claims[0]!, edges))
  }
  terminal.line()
}
