// Runs a row of the table of operations for the page, on the dashboard's network and with the visitor's wallet.

import { devNull } from 'node:os'
import { Fault } from '../../base/fault.ts'
import { parse } from '../../base/schema.ts'
import { requireRight } from '../../client/access/rights.ts'
import { askForCost } from '../../client/wallet/cost-consent.ts'
import { openNetworkChain } from '../../client/wallet/network-chain.ts'
import { type ActionContext, type Fields, walletOf } from './action-context.ts'
import { type OperationName, operations } from './operations/all-operations.ts'
import type { Operation, OperationContext, ServerContext } from './operations/operation.ts'
import { serversOf } from './own-servers.ts'
import { dialogWith } from './page-dialog.ts'

/** Returns the row and its checked input. Fault input/invalid for a request that the table does not allow. */
export function requireOperation({ name, input }: Fields): { row: Operation; input: Fields } {
  if (typeof name !== 'string' || !Object.hasOwn(operations, name))
    throw new Fault('input/invalid', `There is no operation ${JSON.stringify(`${name}`.slice(0, 40))}.`, {
      hint: 'Reload the page.',
    })
  const row: Operation = operations[name as OperationName]
  return { row, input: parse(row.input, input, 'input/invalid', 'the input') }
}

/** Faults: input/invalid, access/denied, and those of the operation. */
export async function runOperation(context: ActionContext, fields: Fields): Promise<unknown> {
  const { row, input } = requireOperation(fields)
  const { options, visitor, page } = context
  if (row.needs === 'local' && !visitor.isLocal)
    throw new Fault('access/denied', 'This uses a key of the machine that runs the dashboard.', {
      hint: 'Sign in with the wallet of this computer, or run the command in a terminal.',
    })
  if (row.needs === 'owner' && !visitor.isLocal) {
    await using chain = await openNetworkChain(options)
    await requireRight(chain, visitor.address, 'manage', input.site as string)
  }
  const { network, data, rpc, addresses, knownEdges } = options
  const given = {
    commandOptions: {
      network,
      data,
      rpc,
      addresses,
      knownEdges,
      wallet: devNull,
      openWallet: walletOf(context),
    },
    onLines: (lines: readonly object[]) => page.emit({ lines }),
    drained: page.drained,
    request: requestOf(context),
    signal: page.signal,
    ...(row.needs === 'operator' && (await requireServer(context, input.server))),
  }
  return await row.run(input, given as ServerContext)
}

function requestOf(context: ActionContext): OperationContext['request'] {
  const { network, page } = context
  const { ask, onWarning } = dialogWith(page)
  return {
    // Code that read the wallet file directly would find none.
    network: { ...network, walletFile: devNull },
    openWallet: walletOf(context),
    onProgress: page.onProgress,
    onWarning,
    // The pages name the missing edges beside the result.
    onIncomplete() {},
    ask,
    confirm: cost => askForCost(cost, ask),
  }
}

async function requireServer(
  { visitor, options }: ActionContext,
  wanted: unknown,
): Promise<Pick<ServerContext, 'server' | 'checkServer'>> {
  const server = (await serversOf(visitor, options)).find(({ address }) => address === wanted)
  if (server !== undefined) return { server: server.options, checkServer: server.check }
  throw new Fault('access/denied', 'Only the operator of an edge on this machine can do this.', {
    hint: 'Run `sudo inxt dashboard` on the server of the edge, and sign in there.',
  })
}
