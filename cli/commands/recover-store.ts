// `inxt redis --recover`: continues a store whose majority of edges will not return.

import { Fault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { admittedEdges } from '../../client/edges-of-site.ts'
import { cidOf } from '../../client/publish/point-name.ts'
import { requireRight } from '../../client/rights.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { recoveryText, storeApi } from '../../services/key-value/api.ts'
import { type AccountOptions, findEdges } from '../open-chain.ts'
import { createTerminal, printJson } from '../terminal.ts'

const timeoutMs = 60_000
const outcomes = {
  intact: 'has a leader. Nothing was changed',
  recovered: 'continues from its newest copy. Its last writes may be lost',
  emptied: 'starts empty, because no edge that answers has a copy',
}

export async function recoverStore(
  chain: OpenChain,
  name: string,
  options: AccountOptions & { readonly json: boolean; readonly yes: boolean },
): Promise<void> {
  if (!options.yes)
    throw new Fault(
      'input/invalid',
      `a recovery discards what only the missing edges of ${name} have stored`,
      {
        hint: 'Bring them back if you can. Otherwise make sure that they stay off, and add --yes.',
      },
    )
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'manage', name)
  const { zonehash } = await readName(chain.reader, chain.addresses, name)
  const { edges: live } = await findEdges(options)
  const { edges } = await admittedEdges(chain, live, name, cidOf(zonehash))
  const edge = edges.flatMap(
    ({ addresses }) => live.find(({ address }) => addresses.includes(address)) ?? [],
  )[0]
  if (edge === undefined) throw new Fault('net/unreachable', `no edge of ${name} answers`)
  const at = Date.now()
  const signature = await wallet.sign(recoveryText(networkIdOf(chain.addresses), name, edge.address, at))
  const { outcome } = await callEdge(edge, storeApi.recover, {
    params: { name },
    body: { at, signature },
    timeoutMs,
  })
  if (options.json) return printJson({ name, outcome })
  createTerminal().line(`\n  The store of ${name} ${outcomes[outcome]}.\n`)
}
