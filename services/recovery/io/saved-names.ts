// The names of a network as an unpacked backup has them.

import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, readWholeFile } from '../../../base/io/file.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import { resultOf } from '../../../registry-contract/built-in/io/edge-rpc.ts'
import { openLedger } from '../../../registry-contract/built-in/io/open-ledger.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { followChain } from '../../../registry-contract/io/follow-chain.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { followedContracts } from '../../../registry-contract/names/event-signatures.ts'
import { createRegistry, type Registry } from '../../../registry-contract/names/registry.ts'
import type { Team } from '../../../registry-contract/names/team.ts'
import { TeamFollower } from '../../team/follow-team.ts'

const progressMs = 120_000

/** Executes the chain of a private network, because the saved registry lacks the last seconds and all heirs. */
export async function readSavedNames(
  data: string,
  addresses: Addresses,
): Promise<{ readonly registry: Registry; readonly team?: Team }> {
  const { builtIn, chainId, contracts } = addresses
  if (builtIn === undefined) {
    const registry = createRegistry(followedContracts(addresses))
    registry.restore(await readWholeFile(join(data, 'registry.bin'), fileLimits.large))
    return { registry }
  }
  await using stack = new AsyncDisposableStack()
  const { key } = (await readIdentity(join(data, 'identity.pem')))!
  const { genesis, members } = builtIn
  const ledger = openLedger({
    folder: join(data, 'chain'),
    chainId,
    members,
    genesis,
    key,
    edgeRegistry: contracts.EdgeRegistry.address,
  })
  stack.defer(() => ledger.close())
  const tip = await ledger.tip()
  if (tip === undefined) throw new Fault('state/broken', 'the backup has no blocks of the chain')
  const { confirmed = tip.number } = await readRole(join(data, 'chain', 'role.json'))
  const height = Math.min(tip.number, confirmed)
  const rpc: Rpc = {
    url: '',
    host: 'the backup',
    request: (method, params) => ledger.query(method, params, height),
    call: async (method, params) => resultOf(await rpc.request(method, params), method),
    async close() {},
  }
  const teams = new TeamFollower(rpc)
  await teams.read()
  const follower = await followChain({ rpc, addresses, claimsAt: at => teams.at(at).claims() })
  stack.defer(() => follower.stop())
  await follower.caughtUp(progressMs, { whileReading: true, untilFault: true })
  return { registry: follower.registry, team: teams.at(height) }
}
