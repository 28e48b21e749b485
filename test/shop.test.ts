// The shop, through the commands of its seller and of buyers who have only ETH.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createSteps } from '../client/operations/progress.ts'
import { ownName } from '../client/publish/point-name.ts'
import { buyMissingInxt } from '../client/wallet/buy-inxt.ts'
import { openChain } from '../client/wallet/chain-access.ts'
import { askIfAboveShown } from '../client/wallet/cost-consent.ts'
import type { ConfirmCost } from '../client/wallet/gas-cost.ts'
import type { Addresses } from '../registry-contract/deployment/contract-addresses.ts'
import { shopCode } from '../registry-contract/deployment/shop-code.ts'
import { devnetMnemonic } from '../registry-contract/io/deployment/anvil.ts'
import { compiled, type Devchain, startDevchain } from '../registry-contract/io/deployment/testing-chain.ts'
import { fundAccounts } from '../registry-contract/io/wallet/mint-tokens.ts'
import { inxtOf } from '../registry-contract/io/wallet/pay-with-permit.ts'
import { holdsPower } from '../registry-contract/io/wallet/powers.ts'
import { readShop, shopAddress, shopCall } from '../registry-contract/io/wallet/token-shop.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { type CommandProcess, startCommandProcess } from './e2e/command-process.ts'
import { assertOutput, stepsIn } from './manual/examples.ts'

const one = 10n ** 18n
const page = 'open-networks/founding.md'
/** Numbers of accounts. Those from 10 on have nothing. */
const [heir, founder, stranger, pauper] = [1, 9, 10, 11]

let chain: Devchain
let commands: CommandProcess
let seller: Wallet
let buyer: Wallet
let shop: string

before(async () => {
  chain = await startDevchain()
  commands = startCommandProcess()
  ;[seller, buyer] = await Promise.all([chain.wallet(founder), chain.wallet(stranger)])
  shop = shopAddress(chain.addresses)!
  await fundAccounts(seller, chain.addresses.contracts.InxtToken.address, [seller.address], 10n ** 6n * one)
  await chain.rpc.call('anvil_setBalance', [buyer.address, `0x${(10n * one).toString(16)}`])
  for (const account of [heir, founder, stranger, pauper])
    await writeFile(walletFile(account), JSON.stringify({ mnemonic: devnetMnemonic, account }))
})
after(async () => {
  commands.stop()
  await chain.stop()
})

const walletFile = (account: number): string => join(chain.folder, `${account}.json`)

function run(account: number, line: string) {
  const network = ['--rpc', chain.anvil.url, '--addresses', join(chain.folder, 'addresses.json')]
  const wallet = line.includes('powers show') ? [] : ['--wallet', walletFile(account)]
  return commands.run([...line.replace(/^inxt /, '').split(' '), ...network, ...wallet])
}

async function succeed(account: number, line: string): Promise<string> {
  const { code, stdout, stderr } = await run(account, line)
  assert.equal(code, 0, stderr)
  return stdout
}

/** Also checks that the account has sent nothing. */
async function refused(account: number, line: string, reason: RegExp): Promise<void> {
  const wallet = await chain.wallet(account)
  const nonce = await wallet.nonce()
  const { code, stderr } = await run(account, line)
  assert.notEqual(code, 0, line)
  assert.match(stderr.replace(/\s+/g, ' '), reason)
  assert.equal(await wallet.nonce(), nonce)
}

const tokensOf = (account: string): Promise<bigint> =>
  inxtOf(buyer, chain.addresses.contracts.InxtToken.address, account)
const proceeds = async (): Promise<bigint> =>
  BigInt(`${await chain.rpc.call('eth_getBalance', [shop, 'latest'])}`)
const buyOne = (confirm: ConfirmCost, addresses: Addresses = chain.addresses): Promise<boolean> =>
  buyMissingInxt({ confirm }, buyer, addresses, [{ what: 'rent', gas: 0, inxt: one }])

test('the code from which buyers derive the address is that of the tested contract, and never changes', async () => {
  assert.equal((await compiled()).TokenShop.bytecode, shopCode)
  assert.equal(shop, '0xb7ce448d2094102ed39037144926ae71226c21ee')
})

test('without a shop, a buyer is told to have INXT sent', async () => {
  assert.match(await succeed(stranger, 'shop'), /has no shop/)
  await refused(stranger, 'name register first --yes', /has 0 INXT; this costs 1 INXT/)
  await refused(stranger, 'shop --buy 1 --yes', /no open shop/)
})

test('only the spender opens the shop, with a price, on a chain that has the factory', async () => {
  await refused(heir, 'shop --price 0.001 --add 5 --yes', /is not the seller/)
  await refused(founder, 'shop --add 5 --yes', /Open it with --price/)
  await refused(founder, 'shop --price 0 --yes', /is not an amount/)
  await refused(founder, `shop --price ${'9'.repeat(30)} --yes`, /too high/)
  await refused(founder, 'shop --price 1 --add 99000000 --yes', /this costs 99,000,000 INXT/)
  const snapshot = await chain.rpc.call('evm_snapshot', [])
  await chain.rpc.call('anvil_setCode', ['0x4e59b44847b379578588920ca78fbf26c0b4956c', '0x'])
  await refused(founder, 'shop --price 0.001 --add 5 --yes', /lacks the deterministic deployment proxy/)
  await chain.rpc.call('evm_revert', [snapshot])
  for (const step of await stepsIn(page, 'Sell INXT'))
    assertOutput(step, await succeed(founder, step.command))
  assert.deepEqual(await readShop(buyer, chain.addresses), {
    address: shop,
    price: one / 1000n,
    stock: 100_000n * one,
  })
})

test('registering and renewing buy exactly what is missing', async () => {
  await succeed(stranger, 'shop --buy 0.5 --yes')
  const shown = await succeed(stranger, 'name register first --years 2 --yes')
  assert.match(shown, /buy 1\.5 INXT for 0\.0015 ETH, at 0\.001 ETH each/)
  assert.match(await succeed(stranger, 'name renew first --years 3 --yes'), /bought 3 INXT for 0\.003 ETH/)
  assert.deepEqual([await tokensOf(buyer.address), await proceeds()], [0n, (5n * one) / 1000n])
})

test('a publication buys the rent after one question, also if a plan was accepted', async () => {
  await using open = await openChain({
    rpc: chain.anvil.url,
    addresses: chain.addresses,
    walletFile: walletFile(stranger),
    passphrase: () => assert.fail(),
  })
  const questions: string[] = []
  const ask = async (question: unknown) => questions.push(JSON.stringify(question)) > 0
  const confirm: ConfirmCost = cost =>
    askIfAboveShown(cost, { rentWei: one, gasWei: one }, { ask, onWarning: assert.fail })
  const account = { chain: open, ...(await open.openRegistrar()) }
  assert.equal((await ownName(account, 'second', '0xe301', confirm, createSteps())).isNew, true)
  assert.equal(questions.length, 1)
  assert.match(questions[0]!, /buy 1 INXT for 0\.001 ETH.*register second.*point second/)
})

test('nothing is bought without consent, ETH or stock, or above the limit of --yes', async () => {
  await refused(stranger, 'name register third', /not a terminal/)
  await refused(stranger, 'name register third --yes --buy-limit 0', /add --buy-limit 0\.001,/)
  const { stdout } = await run(stranger, 'name register third --yes --buy-limit 0 --json')
  assert.equal(JSON.parse(stdout).error.code, 'wallet/empty', 'as without a shop')
  await refused(stranger, 'name register third --yes --buy-limit lots', /must be an amount of ETH/)
  await refused(stranger, 'name register third --print', /has 0 INXT/)
  await refused(pauper, 'name register third --yes', /has 0 ETH; this costs 0\.00\d+ ETH/)
  await refused(stranger, 'shop --buy 100000 --yes', /the shop has only 99,994 INXT/)
  await assert.rejects(
    buyOne(async () => {}),
    { code: 'wallet/empty' },
    'a callback that knows no purchases',
  )
  await succeed(founder, 'shop --price 2 --yes')
  await refused(stranger, 'name renew first --yes', /costs 2 ETH.*at most 0\.05 ETH/)
  await succeed(stranger, 'name renew first --yes --buy-limit 2')
})

test('a price that changes after the question takes nothing', async () => {
  const before = await buyer.balance()
  const raise = async (): Promise<string> => {
    await seller.send(shopCall(shop, 'setPrice', 3n * one))
    return 'buy'
  }
  await assert.rejects(buyOne(raise), { code: 'wallet/refused', message: /price of INXT has changed/ })
  assert.equal(await buyer.balance(), before)
})

test('a profile that names another treasury, and so another shop, gets no ETH', async () => {
  const { contracts } = chain.addresses
  const forged = { ...chain.addresses, contracts: { ...contracts, Treasury: contracts.EdgeRegistry } }
  const other = shopAddress(forged)!
  await chain.rpc.call('anvil_setCode', [other, await chain.rpc.call('eth_getCode', [shop, 'latest'])])
  await chain.rpc.call('anvil_setStorageAt', [other, '0x0', `0x${'1'.padStart(64, '0')}`])
  await fundAccounts(seller, contracts.InxtToken.address, [other], one)
  await assert.rejects(
    buyOne(async () => 'buy', forged),
    { code: 'chain/mismatch' },
  )
})

test('the founder hands over as the manual says, and the heir empties the shop', async () => {
  const { address } = await chain.wallet(heir)
  const contracts = ['Treasury', 'NameRegistry', 'EdgeRegistry', 'PaymentAccounts'] as const
  for (const { command } of await stepsIn(page, 'Hand over the contracts')) {
    const line = command.replace('0xNEW', address).replace('0xOLD', seller.address)
    for (const each of new Set(contracts.map(name => line.replace('Treasury', name))))
      await succeed(founder, each)
  }
  assert.equal(await proceeds(), 0n)
  await chain.rpc.call('evm_increaseTime', [30 * 86_400 + 60])
  await succeed(stranger, 'shop --buy 0.01 --yes')
  for (const name of contracts) {
    const governs = (who: string) =>
      holdsPower(buyer, chain.addresses.contracts[name]!.address, 'governor', who)
    assert.deepEqual([await governs(seller.address), await governs(address)], [false, true], name)
  }
  await refused(founder, 'shop --withdraw all --yes', /is not the seller/)
  const [tokens, stock] = await Promise.all([tokensOf(address), tokensOf(shop)])
  const left = JSON.parse(await succeed(heir, 'shop --withdraw all --yes --json'))
  assert.deepEqual(left, { address: shop, priceWei: `${3n * one}`, stockWei: '0', proceedsWei: '0' })
  assert.equal(await tokensOf(address), tokens + stock)
  await refused(stranger, 'name register third --yes', /the shop is sold out/)
})
