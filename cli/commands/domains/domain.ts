// `inxt domain claim|show`: binds a domain of the public DNS to a site, and shows what to enter at the
// registrar.
//
// `show` looks the domain up from the root servers, as edges do, and prints their result.

import { claimDomain } from '../../../client/domains/claim-domain.ts'
import { requireRoots } from '../../../client/domains/domain-lookup.ts'
import { addedParentOf } from '../../../client/domains/name-servers.ts'
import { readDomain } from '../../../client/domains/read-domain.ts'
import { undelegatedSuffix } from '../../../client/domains/suffix-delegation.ts'
import { countedEdges } from '../../../client/edges/registry-from-edges.ts'
import { findNetwork } from '../../../client/io/find-network.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { securityText } from '../../../resolver/delegation/explain-domain-problem.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { requestFor, requestOn } from '../../request-for.ts'
import { createTerminal, printJson, resultTerminal } from '../../terminal.ts'
import {
  printContested,
  printGlueChanges,
  printHostRecords,
  printServers,
  printServerWarning,
  printSilent,
} from './print-servers.ts'

export interface SpendOptions extends AccountOptions {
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
  edges?: string
}

export async function domainClaim(typed: string, name: string, options: ClaimOptions): Promise<void> {
  const roots = requireRoots(options.roots)
  const domain = requireDomain(typed)
  const terminal = resultTerminal(options)
  const request = await requestFor(options)
  const claimed = await claimDomain({
    ...request,
    domain,
    site: name,
    cname: options.cname,
    edges: options.edges,
    owner: options.owner,
  })
  const { claim, site, siteOwner, servers, silent, records, transaction } = claimed
  const watch = async (): Promise<void> => {
    if (!options.watch) return
    const { watchDomain } = await import('./watch.ts')
    await using chain = await openChainFor(options)
    await watchDomain(
      { chain, claim, servers: records ? [] : servers, edges: await countedEdges(chain), roots },
      terminal,
    )
  }
  if (options.json) {
    await watch()
    return printJson({ domain, site, siteOwner, token: claim.token, servers, silent, records, transaction })
  }
  if (records !== undefined) printHostRecords(terminal, records)
  else if (claimed.wasDelegated) terminal.line(`\n  ${domain} is delegated to the edges already.`)
  else {
    terminal.line(`\n  If ${domain} has mail or other records, copy them first: inxt domain import ${domain}`)
    await using chain = await openChainFor(options)
    const parent = claim.isAdded && (await addedParentOf(chain, domain))
    if (parent) terminal.line(`\n  ${parentText(parent)}\n`)
    else {
      printServers(terminal, claim, servers)
      printServerWarning(terminal, await undelegatedSuffix(chain, domain, servers))
      printSilent(terminal, silent)
    }
    if (claimed.isContested) printContested(terminal, claim)
  }
  terminal.line(`  \`inxt domain show ${domain}\` shows what edges see.${transactionText(transaction)}\n`)
  await watch()
}

const parentText = (parent: string): string =>
  `The edges keep its NS and DS records in ${parent}. It needs nothing at a registrar, and moves with that zone.`

export function transactionText(transaction: string | undefined): string {
  return transaction === undefined ? ' No change was necessary.' : `\n  transaction ${transaction}`
}

export async function domainShow(typed: string, options: ShowOptions): Promise<void> {
  const domain = requireDomain(typed)
  const network = await findNetwork(options)
  const {
    claims: rows,
    verdict,
    says,
    isAdded,
    isConfirmedByText,
    parentZone,
    security,
    signer,
    parent,
    glue,
    pending,
    warning,
    edgeWarnings,
  } = await readDomain({
    ...requestOn(network, options),
    domain,
    roots: options.roots,
  })
  if (options.json) {
    const result = {
      verdict,
      isAdded,
      isConfirmedByText,
      ...(parentZone && { parentZone }),
      says,
      ...(security && { security }),
      ...(signer && { signing: signer.facts }),
    }
    return printJson({
      domain,
      claims: rows.map(({ ownerName: _, ...claim }) => claim),
      ...result,
      ...parent,
      glue,
      ...(edgeWarnings.length > 0 && { edgeWarnings }),
      ...(pending && { servers: pending.servers }),
    })
  }
  const { builtIn } = await addressesOf(network)
  const terminal = createTerminal()
  terminal.line(`\n  ${domain} ${says}\n`)
  if (isAdded && verdict !== 'served') terminal.line('  The edges answer for it already.\n')
  if (parentZone !== undefined) terminal.line(`  ${parentText(parentZone)}\n`)
  if (isConfirmedByText)
    terminal.line(
      verdict === 'unclear'
        ? '  The edges answer for it nevertheless.\n'
        : '  The edges answer for it nevertheless, because a TXT record confirms the claim.\n',
    )
  if (rows.length === 0) terminal.line(`  Nobody has claimed it: inxt domain add ${domain}`)
  else {
    const table = rows.map(({ owner, ownerName, isOfTeam, site, hasSite, token }) => [
      builtIn ? ownerName : `${isOfTeam ? 'the team ' : ''}${owner}`,
      site ?? (hasSite ? '(an unregistered name)' : '(no site)'),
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
  printGlueChanges(terminal, glue)
  const problem =
    security === 'island' && signer?.facts.hasLeft
      ? 'is signed, but its parent has no DS record: replace the key before you add one'
      : security && securityText(security)
  if (security === 'bogus') terminal.line(`\n  ${terminal.paint('yellow', `${domain} ${problem}`)}`)
  else if (problem !== undefined) terminal.line(`\n  ${domain} ${problem}`)
  if (security === 'secure')
    terminal.line('  It matches a key of the served zone, so resolvers can validate the zone.')
  if (signer !== undefined) terminal.line(`\n  ${signer.lines.join('\n  ')}`)
  if (pending !== undefined) printServers(terminal, pending.claim, pending.servers)
  printServerWarning(terminal, warning)
  for (const text of edgeWarnings) terminal.line(`\n  ${terminal.paint('yellow', text)}`)
  terminal.line()
}
