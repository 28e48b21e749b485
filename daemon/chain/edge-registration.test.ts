import assert from 'node:assert/strict'
import { mkdtempDisposable, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { settingsFrom } from '../../config/merge-settings.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { devnetChainId } from '../../registry-contract/io/wallet/wallet-file.ts'
import { registerEdge } from './edge-registration.ts'
import { withdrawalMarkIn } from './withdrawal-mark.ts'

test('an edge whose stake was withdrawn starts without staking, until its mark is deleted', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-registration-'))
  await using stack = new AsyncDisposableStack()
  await writeFile(
    join(folder.path, 'operator.json'),
    JSON.stringify({ mnemonic: devnetMnemonic, account: 5 }),
  )
  const hints: string[] = []
  const log = { warn: ({ hint }: { hint: string }) => hints.push(hint) }
  const context = { folder: folder.path, stack, log, settings: settingsFrom([]) }
  const follower = { registry: { edges: () => [] }, status: () => assert.fail('it registers') }
  const chain = { addresses: { chainId: devnetChainId }, follower }
  const identity = { publicKey: new Uint8Array(32), sign: () => assert.fail() }
  const start = () => registerEdge(context as never, chain as never, identity, { set() {} } as never)
  await writeFile(withdrawalMarkIn(folder.path), '')
  await start()
  assert.match(hints.join(), /To stake again, delete .*withdrawn/)
  await rm(withdrawalMarkIn(folder.path))
  await assert.rejects(start(), /it registers/)
})
