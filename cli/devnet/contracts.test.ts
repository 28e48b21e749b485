import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { toHex } from '../../base/bytes.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { compiled } from '../../registry-contract/io/deployment/testing-chain.ts'
import { followChain } from '../../registry-contract/io/follow-chain.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { deployRegistry } from './contracts.ts'
import type { DevnetPlan, EdgePlan } from './plan.ts'
import { registerEdges } from './register-edges.ts'

test('a devnet keeps its contracts until its chain is gone, and registers each edge once', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-contracts-'))
  t.after(() => rm(folder, { recursive: true }))
  let anvil = await startAnvil({ port: 0 })
  t.after(() => anvil.stop())
  const addressesFile = join(folder, 'addresses.json')
  const isReplaced = async (): Promise<boolean> =>
    deployRegistry({ addressesFile, members: [] }, anvil.url, await compiled(), 'inxt')

  assert.equal(await isReplaced(), false, 'a new folder')
  const first = (await readAddresses(addressesFile))!
  // Another version of the contracts made this folder: its names still count.
  const { NameRegistry } = first.contracts
  const older = { ...NameRegistry, creationHash: '0'.repeat(64) }
  const kept = { ...first, contracts: { ...first.contracts, NameRegistry: older } }
  await writeFile(addressesFile, JSON.stringify(kept))
  assert.equal(await isReplaced(), false, 'a second start')
  assert.deepEqual(await readAddresses(addressesFile), kept)

  await anvil.stop()
  anvil = await startAnvil({ port: 0 })
  assert.equal(await isReplaced(), true, 'an empty chain')
  assert.deepEqual(await readAddresses(join(folder, 'addresses.old-1.json')), kept)
  assert.equal(await isReplaced(), false, 'reported once')

  const edge = { number: 1, address: '127.0.1.1', folder: join(folder, 'edge-1') } as EdgePlan
  const ports = { dnsPort: 53, httpPort: 80, httpsPort: 443, overlayPort: 4001 }
  const plan = { ...ports, addressesFile, members: [edge] } as unknown as DevnetPlan
  const rpc = createRpc({ url: anvil.url })
  t.after(() => rpc.close())
  await deployRegistry(plan, anvil.url, await compiled(), 'inxt')
  for (const start of [1, 2]) {
    await registerEdges(plan, anvil.url)
    const addresses = (await readAddresses(addressesFile))!
    const follower = await followChain({ rpc, addresses })
    await follower.caughtUp(60_000)
    await follower.stop()
    const { publicKey } = await openIdentity(join(edge.folder, 'identity.pem'))
    const [found, ...others] = follower.registry.edges()
    const wanted = { ...ports, peerKey: `0x${toHex(publicKey)}`, address: edge.address, ipv6: '' }
    assert.deepEqual([{ ...found, ...wanted }, others], [found, []], `start ${start}`)
  }
})
