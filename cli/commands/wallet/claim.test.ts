import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { deploymentPresets } from '../../../registry-contract/deployment/parameters.ts'
import { parseSale } from '../../../registry-contract/deployment/sale-file.ts'
import { type Anvil, devnetMnemonic, startAnvil } from '../../../registry-contract/io/deployment/anvil.ts'
import { deployContracts } from '../../../registry-contract/io/deployment/deploy-contracts.ts'
import { compiled } from '../../../registry-contract/io/deployment/testing-chain.ts'
import { createRpc, type Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { inxtOf } from '../../../registry-contract/io/wallet/pay-with-permit.ts'
import { createWallet, type Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { walletClaim } from './claim.ts'

const one = 10n ** 18n
const dayS = 86_400
let folder: string
let anvil: Anvil
let rpc: Rpc
let wallet: Wallet
let addresses: Addresses
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'inxt-claim-'))
  anvil = await startAnvil({ port: 0 })
  rpc = createRpc({ url: anvil.url })
  const key = { mnemonic: devnetMnemonic, account: 0 }
  wallet = await createWallet({ rpc, chainId: 31_337, key })
  await writeFile(join(folder, 'wallet.json'), JSON.stringify(key))
  const date = (days: number): string => new Date(Date.now() + 1000 * dayS * days).toISOString()
  const terms = parseSale({ opensAt: date(-1), closesAt: date(1), minimumEth: 5, capEth: 100 }, 'sale.json')
  const parameters = { ...deploymentPresets.production, token: { kind: 'sale', terms } as const }
  const file = join(folder, 'addresses.json')
  addresses = await deployContracts({
    rpc,
    wallet,
    artifacts: await compiled(),
    parameters,
    suffix: 'inxt',
    file,
  })
})
after(async () => {
  await rpc.close()
  await anvil.stop()
  await rm(folder, { recursive: true })
})

const claim = (): Promise<void> =>
  walletClaim({
    rpc: anvil.url,
    addresses: join(folder, 'addresses.json'),
    wallet: join(folder, 'wallet.json'),
    yes: true,
    json: true,
  })
const buy = (ether: bigint): Promise<unknown> => {
  const value = `0x${(ether * one).toString(16)}`
  return wallet.send({ to: addresses.contracts.TokenSale!.address, data: '0x', value })
}
const passDays = async (days: number): Promise<void> => {
  await rpc.call('evm_increaseTime', [days * dayS])
  await rpc.call('evm_mine', [])
}
const rejects = (says: RegExp): Promise<void> =>
  assert.rejects(claim(), error => isFault(error, 'input/invalid') && says.test(error.message))

test('a buyer takes the tokens after a sale that succeeded, and the ether after one that failed', async () => {
  await rejects(/owes 0x\w+ nothing/)
  await buy(2n)
  await rejects(/The sale is open until/)
  const snapshot = await rpc.call('evm_snapshot', [])

  await passDays(2)
  const before = await wallet.balance()
  await claim()
  assert((await wallet.balance()) - before > (2n * one * 99n) / 100n, 'the ether is back')
  await rejects(/owes 0x\w+ nothing/)

  await rpc.call('evm_revert', [snapshot])
  await buy(3n)
  await passDays(2)
  await claim()
  // 300 INXT for one ether, and 10 % more for the first ones.
  assert.equal(await inxtOf(wallet, addresses.contracts.InxtToken.address, wallet.address), 5n * 330n * one)
})
