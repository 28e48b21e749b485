// `inxt network`: adds networks by their profile, lists them, chooses the one that commands use.

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { withoutKeys } from '../../../base/text/endpoint-url.ts'
import { delegationRecords, nameServersOf, unfitEdges } from '../../../client/checks/delegation.ts'
import { agreedServing } from '../../../client/checks/named-edges.ts'
import { openTtlS } from '../../../client/delegation/plan-delegation.ts'
import { addedParentOf } from '../../../client/domains/name-servers.ts'
import { listEdges } from '../../../client/edges/registry-from-edges.ts'
import { edgeReports } from '../../../client/edges/status.ts'
import { findEdges, findNetwork, type NetworkOptions } from '../../../client/io/find-network.ts'
import {
  addNetwork,
  currentNetwork,
  devnetName,
  listNetworks,
  readProfile,
  useNetwork,
} from '../../../client/io/network-list.ts'
import { endpointsForOthers } from '../../../client/network/endpoints-for-others.ts'
import { addressesOf, profileOf } from '../../../client/network/network-profile.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import type { NameServer } from '../../../registry-contract/names/name-servers.ts'
import { openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import type { DelegationOptions } from './open-delegation.ts'

export async function networkAdd(
  source: string,
  options: { name?: string; rpc?: string; json: boolean },
): Promise<void> {
  const { name, network, token } = await addNetwork(source, options)
  const { suffix, edges } = network
  const rpc = withoutKeys(network.rpc)
  if (options.json) return printJson({ name, suffix, rpc, edges, token })
  const { line } = createTerminal()
  if (isEdgeUrls(rpc)) line(`\n  added ${name}: a private network, where members and deploy keys can publish`)
  else {
    line(`\n  added ${name}: its contracts are on the chain of ${rpc}`)
    line(
      `  Names and stakes are paid with the token ${token.name}, ${token.address}, on chain ${token.chainId}.`,
    )
  }
  line(`  \`inxt network use ${name}\` makes it the default of all commands.\n`)
}

export async function networkList(options: { json: boolean }): Promise<void> {
  const current = await currentNetwork()
  const names = await listNetworks()
  const networks = await Promise.all(names.map(readProfile))
  const rows = networks.map(({ suffix, rpc }, i) => ({
    name: names[i]!,
    suffix,
    rpc: withoutKeys(rpc),
    isCurrent: names[i] === current,
  }))
  if (options.json) return printJson(rows)
  const terminal = createTerminal()
  terminal.line()
  terminal.table(
    ['', 'network', 'suffix', 'chain'],
    [
      ...rows.map(({ name, suffix, rpc, isCurrent }) => [
        isCurrent ? '*' : '',
        name,
        suffix,
        isEdgeUrls(rpc) ? 'built in' : rpc,
      ]),
      [current === undefined ? '*' : '', devnetName, 'inxt', 'the devnet in the folder .inxt'],
    ],
  )
  terminal.line()
}

export async function networkUse(name: string): Promise<void> {
  await useNetwork(name)
  createTerminal().line(`\n  commands use ${name}; --network and INXT_NETWORK choose another one\n`)
}

/** A profile needs only a few edges, because they know the others. */
const shownMax = 16

/** Prints the profile that others can add. */
export async function networkShow(options: NetworkOptions & { publicRpc?: string }): Promise<void> {
  const network = await findEdges(options).catch(error => {
    if (!isFault(error)) throw error
    return findNetwork(options)
  })
  const edges = network.edges.slice(0, shownMax)
  const rpc = endpointsForOthers(network.rpc, options.publicRpc, printWarning)
  printJson(profileOf({ ...network, rpc, edges, addresses: await addressesOf(network) }))
}

/** A private network keeps unfit edges: its team will repair them, and should not change the parent zone twice. */
async function privateServers(chain: OpenChain, options: NetworkOptions): Promise<NameServer[]> {
  const edges = await listEdges(chain)
  const reports = edges.length === 0 ? [] : await edgeReports(await findEdges(options))
  for (const { addresses } of unfitEdges(edges, agreedServing(reports.map(({ status }) => status))))
    printWarning(`DNS does not list ${addresses[0]}. \`inxt status\` shows why.`)
  return nameServersOf(chain.addresses.suffix, edges)
}

export async function networkDelegation(options: NetworkOptions & DelegationOptions): Promise<void> {
  if ((options.update === undefined) !== (options.tsigFile === undefined))
    throw new Fault('input/invalid', '--update and --tsig-file must be given together')
  await using chain = await openChainFor(options)
  const { suffix, builtIn } = chain.addresses
  if (builtIn && (options.check || options.update !== undefined))
    throw new Fault('input/invalid', '--check and --update are for open networks', {
      hint: 'In a private network, `inxt status` prints the records that must change.',
    })
  // A later run needs today's edges if the name servers and those of the profile have gone by then.
  if (!builtIn) await findEdges(options).catch(withoutFault)
  const { checkParent, chooseServers, updateParent } = await import('./open-delegation.ts')
  if (options.update !== undefined) return await updateParent(chain, options)
  if (options.check) return await checkParent(chain, options)
  const servers = await (builtIn ? privateServers : chooseServers)(chain, options)
  if (options.json) return printJson({ suffix, servers })
  const { line } = createTerminal()
  if (servers.length === 0) return line(`\n  No edge of ${suffix} answers DNS at port 53 yet.\n`)
  line(`; Delegates ${suffix} to its edges. Add this to the parent zone.`)
  for (const record of delegationRecords(suffix, servers, builtIn ? undefined : openTtlS)) line(record)
  const parent = await addedParentOf(chain, suffix)
  if (parent !== undefined)
    line(
      `; Once ${parent} has moved to the edges, they keep these records themselves.\n` +
        `; It then needs only the glue that \`inxt domain check ${parent}\` prints.`,
    )
}
