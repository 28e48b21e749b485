import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { blockHash, contracts, logOf, registration } from '../../names/testing-events.ts'
import type { Rpc } from '../json-rpc.ts'
import { latestLogsMethod } from '../read-names.ts'
import { teamMethod } from '../read-team.ts'
import type { Reader } from './contract-reader.ts'
import { claimOf } from './domain-claim-transactions.ts'
import { domainsClaimedBy, namesHeldBy } from './held-names.ts'

const owner = `0x${'ab'.repeat(20)}`
const labels = Array.from({ length: 250 }, (_, i) => `site${1000 + i}`)
const addresses = {
  ...contracts,
  contracts: Object.fromEntries(
    Object.entries(contracts.contracts).map(([name, address]) => [name, { address }]),
  ),
  deployedAtBlock: 1,
  builtIn: {},
} as unknown as Addresses

/** Returns an endpoint whose only block has these logs. */
function endpointWith(logs: readonly object[]): Rpc {
  const place = { blockNumber: '0x1', blockHash: blockHash(1, 0), transactionHash: blockHash(2, 0), at: 0 }
  const mined = logs.map((log, i) => ({ ...log, ...place, logIndex: `0x${i.toString(16)}` }))
  const results: Record<string, unknown> = {
    eth_blockNumber: '0x1',
    eth_getLogs: mined,
    [latestLogsMethod]: mined,
    [teamMethod]: { from: 0, events: [] },
  }
  return {
    url: 'http://chain.test',
    call: async (method: string) => results[method],
    request: async (method: string) =>
      method in results ? { result: results[method] } : { refusal: { code: -32601 } },
  } as unknown as Rpc
}

test('the lists have all names and domains of an account', async () => {
  const rpc = endpointWith(labels.flatMap(label => registration(label, owner)))
  const names = await namesHeldBy({ rpc, addresses, reader: {} as Reader }, owner)
  assert.deepEqual(
    names.map(({ label }) => label),
    labels,
  )

  const claims = labels.map(label => claimOf(addresses, `${label}.example`, owner, label))
  const logs = claims.map(claim =>
    logOf({ event: 'DomainClaimed', ...claim, token: `0x${claim.token}`, sequence: 1 }),
  )
  assert.deepEqual(
    await domainsClaimedBy(endpointWith(logs), addresses, owner),
    claims.map(({ name }) => name),
  )
})
