import assert from 'node:assert/strict'
import { mkdtempDisposable, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fromHex } from '../../base/bytes.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { createEdgeKey } from '../../registry-contract/names/testing-edge-keys.ts'
import { registerEdge } from './edge-registration.ts'
import { withdrawalMarkIn } from './io/withdrawal-mark.ts'

test('an edge whose stake was withdrawn starts without staking, until its mark is deleted', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-registration-'))
  await using stack = new AsyncDisposableStack()
  await writeFile(
    join(folder.path, 'operator.json'),
    JSON.stringify({ mnemonic: devnetMnemonic, account: 5 }),
  )
  const devchain = stack.adopt(await startDevchain(), chain => chain.stop())
  const operator = await devchain.operator(5)
  const { peerKey, sign } = createEdgeKey(0xe1)
  const hints: string[] = []
  const log = { info() {}, warn: ({ hint }: { hint: string }) => hints.push(hint) }
  const settings = settingsFrom([])
  const context = { folder: folder.path, stack, log, settings }
  const staleEntry = { peerKey, address: settings['edge.address'], httpPort: 1 }
  const follower = { registry: { edges: () => [staleEntry] }, status: () => ({ endpoints: [] }) }
  const chain = { addresses: devchain.addresses, endpoints: [devchain.rpc], follower }
  const identity = { publicKey: fromHex(peerKey)!, sign: (bytes: Uint8Array) => fromHex(sign(bytes))! }
  const start = () => registerEdge(context as never, chain as never, identity, { set() {} } as never)
  const stake = async () => (await operator.edgeState(peerKey)).stake
  await writeFile(withdrawalMarkIn(folder.path), '')
  await start()
  assert.match(hints.join(), /To stake again, delete .*withdrawn/)
  assert.equal(await stake(), 0n)
  await rm(withdrawalMarkIn(folder.path))
  await start()
  assert.equal(await stake(), await operator.stakeMin())
})
