import assert from 'node:assert/strict'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { findUnsupportedIn060 } from './unsupported-in-060.ts'

test('a restored domain is named, but no added or released one', async () => {
  await using network = await TestNetwork.found()
  const edge = network.edges[0]!
  const wallet = await edge.wallet()
  const domains = ['released.example', 'restored.example']
  for (const change of [
    { kind: 'founded', administrators: [] },
    { kind: 'domainsAdded', domains: ['added.example', ...domains] },
    { kind: 'domainsRemoved', domains },
    { kind: 'domainsAdded', domains, owner: wallet.address },
    { kind: 'domainsRemoved', domains: ['released.example'] },
  ] as const)
    await wallet.send(teamCall(change))
  const data = join(network.folder, 'data')
  await mkdir(data)
  await openIdentity(join(data, 'identity.pem'))
  await cp(join(edge.folder, 'blocks'), join(data, 'chain', 'blocks'))
  const addresses = join(data, 'contracts.json')
  await writeFile(addresses, JSON.stringify(network.addresses))
  const found = await findUnsupportedIn060(data, { ...settingsFrom([]), 'chain.addresses': addresses })
  assert.deepEqual(
    found.flatMap(({ names }) => names),
    ['restored.example'],
  )
})
