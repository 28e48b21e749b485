// The end of `inxt edge restore --partner`: the running edge takes what is newer than its backup.

import { Fault, isFault } from '../../../base/fault.ts'
import { retry } from '../../../base/io/poll.ts'
import { readRights } from '../../../client/access/rights.ts'
import { withRegisteredEdges } from '../../../client/edges/registry-from-edges.ts'
import { type TakenCopy, takeFromPartner } from '../../../client/partners/partners.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import { switchVersion } from '../../../client/publish/promote-or-rollback.ts'
import { removeRule } from '../../../client/rules/site-rules.ts'
import { edgeAccount } from '../../../client/server/edge-settings.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { openChainFor } from '../../open-chain.ts'
import { createTerminal, printWarning } from '../../terminal.ts'
import type { ServicePaths } from '../edge/systemd-service.ts'
import { administrator } from '../network/administration.ts'
import { findRecordChanges, printRecordChanges, type RecordChanges } from '../network/record-changes.ts'
import { printTaken } from '../partners/partner.ts'
import { waitsFor, wasDropped } from './close-private-sites.ts'
import { readStatements } from './saved-statements.ts'

interface Recovery {
  readonly suffix: string
  readonly copies: readonly TakenCopy[]
  readonly records: RecordChanges
  /** Ids of the blocks that were removed, because their sites have the newest version now. */
  readonly lifted: readonly string[]
}

/** Returns undefined after a warning, because the report of the restore must not be lost. */
export async function finishRecovery(paths: ServicePaths, id: string): Promise<Recovery | undefined> {
  try {
    const recovery = await retry({ withinMs: 120_000, pauseMs: 2000 }, () => takeNewer(paths, id), isFault)
    if (recovery.copies.some(({ error }) => error !== undefined)) process.exitCode = 1
    return recovery
  } catch (error) {
    if (!isFault(error)) throw error
    printWarning(`newer zones and sites were not taken, so repeat this command: ${error.message}`)
    process.exitCode = 1
    return undefined
  }
}

async function takeNewer({ data, config }: ServicePaths, partner: string): Promise<Recovery> {
  const { request, settings } = await administrator({ data, config, json: true })
  const network = await withRegisteredEdges(request.network)
  if (!network.edges.some(({ address }) => address === settings!['edge.address']))
    throw new Fault('net/unreachable', 'the edge has not registered its new address yet')
  const agreed = { ...request, network, ask: async () => true }
  const copies = await takeFromPartner({ ...agreed, partner })
  await using chain = await openChainFor(edgeAccount(data, settings!))
  const records = await findRecordChanges(chain, await edgesOn(chain.rpc, chain.addresses), settings!)
  const lifted: string[] = []
  const rules = await readStatements(data, 'rules')
  for (const [site, changes] of Map.groupBy(rules, ([label]) => label)) {
    const root = cidOf((await readRights(chain, site)).record.contenthash)
    if (root === undefined) continue
    for (const [, change] of changes) {
      if (waitsFor(change, root, wasDropped))
        await switchVersion({ ...agreed, name: site, root, dropEarlier: true }, { isReturn: true })
      else if (!waitsFor(change, root)) continue
      lifted.push((await removeRule({ ...agreed, site, id: change.id, skipTrial: true })).id)
    }
  }
  return { suffix: chain.addresses.suffix, copies, records, lifted }
}

export function printRecovery({ suffix, copies, records }: Recovery): void {
  printTaken(copies, 'taken')
  printRecordChanges(createTerminal(), suffix, records)
}
