import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { Interface } from 'ethers/abi'
import { Fault, isFault } from '../../../base/fault.ts'
import { contractNames } from '../../deployment/contract-addresses.ts'
import {
  accountCalls,
  claimCalls,
  edgeCalls,
  edgePaymentCalls,
  errorTexts,
  memberCalls,
  powerCalls,
  registrarCalls,
  registryCalls,
  saleCalls,
  shopCalls,
  slashCalls,
  teamCalls,
  tokenCalls,
  treasuryCalls,
} from '../../deployment/contract-functions.ts'
import {
  constructorTypes,
  deploymentPresets,
  type TokenSource,
  whitePaperSale,
} from '../../deployment/parameters.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { fundAccounts } from '../wallet/mint-tokens.ts'
import { inxtOf } from '../wallet/pay-with-permit.ts'
import { createWallet, type Wallet } from '../wallet/wallet.ts'
import { type Anvil, devnetMnemonic, startAnvil } from './anvil.ts'
import { confirmContracts } from './confirm-contracts.ts'
import { type DeployOptions, deployContracts, planDeployment, runDeployment } from './deploy-contracts.ts'
import { readAddresses } from './read-contract-addresses.ts'
import { compiled } from './testing-chain.ts'

test('every call, error and constructor in contract-functions.ts exists in the compiled contracts', async () => {
  const artifacts = await compiled()
  const of = (name: keyof typeof artifacts): Interface => new Interface(JSON.stringify(artifacts[name].abi))
  const rows = [
    ['NameRegistry', registryCalls],
    ['NameRegistrar', registrarCalls],
    ['DomainClaims', claimCalls],
    ['EdgeRegistry', edgeCalls],
    ['SlashPolicy', slashCalls],
    ['InxtToken', tokenCalls],
    ['TokenSale', saleCalls],
    ['TokenShop', shopCalls],
    ['PaymentAccounts', [...accountCalls, ...powerCalls]],
    ['Treasury', [...treasuryCalls, ...powerCalls]],
    ['EdgePayments', edgePaymentCalls],
    ['TeamRegistry', teamCalls],
    ['Members', memberCalls],
  ] as const
  const lines = (one: Interface, type: string): string[] =>
    one.fragments.filter(fragment => fragment.type === type).map(fragment => fragment.format('minimal'))
  // Names of results are free; the encoding is not.
  const strip = (line: string): string => line.replace(/ \w+(?=[,)])/g, '')
  for (const [name, texts] of rows) {
    const theirs = new Set(lines(of(name), 'function').map(strip))
    for (const line of lines(new Interface(texts), 'function'))
      assert(theirs.has(strip(line)), `${name}: ${line}`)
  }
  const compiledErrors = new Set(
    [...contractNames, 'TokenShop' as const].flatMap(name => lines(of(name), 'error')),
  )
  const ourErrors = new Set(lines(new Interface(errorTexts), 'error'))
  assert.deepEqual([...ourErrors].sort(), [...compiledErrors].sort())
  for (const name of contractNames) {
    const types = of(name).deploy.inputs.map(input => input.format('sighash'))
    assert.deepEqual(types, constructorTypes[name], name)
  }
})

describe('deployment', () => {
  let folder: string
  let anvil: Anvil
  let rpc: Rpc
  let wallet: Wallet
  let options: DeployOptions
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-deploy-'))
    anvil = await startAnvil({ port: 0 })
    rpc = createRpc({ url: anvil.url })
    wallet = await createWallet({ rpc, chainId: 31_337, key: { mnemonic: devnetMnemonic, account: 0 } })
    const opensAt = await wallet.now()
    const closesAt = opensAt + 86_400
    const terms = { ...whitePaperSale, opensAt, closesAt, frozenUntil: closesAt }
    options = {
      rpc,
      wallet,
      artifacts: await compiled(),
      parameters: { ...deploymentPresets.production, token: { kind: 'sale', terms } },
      suffix: 'inxt',
      file: join(folder, '31337.json'),
    }
  })
  after(async () => {
    await rpc.close()
    await anvil.stop()
    await rm(folder, { recursive: true })
  })

  const view = async (to: string, text: string): Promise<unknown[]> => {
    const calls = new Interface([text])
    const name = /function (\w+)/.exec(text)![1]!
    return calls
      .decodeFunctionResult(name, await wallet.read({ to, data: calls.encodeFunctionData(name) }))
      .toArray()
  }

  test('a plan sends nothing, an interrupted deployment continues, a finished one stays', async () => {
    const plan = await planDeployment(options)
    assert.deepEqual(
      plan.steps.map(({ name }) => name),
      contractNames,
    )
    assert(plan.steps.every(({ gas, kept }) => kept === undefined && gas > 100_000))
    assert.equal(await wallet.nonce(), 0)
    assert(!existsSync(options.file))

    const failing: Wallet = {
      ...wallet,
      async send(call) {
        const receipt = await wallet.send(call)
        // The program ends before it has read that the third contract exists.
        if (call.data === plan.steps[2]!.creation) throw new Fault('chain/unreachable', 'gone')
        return receipt
      },
    }
    const broken = runDeployment({ ...options, wallet: failing }, plan)
    await assert.rejects(broken, (error: unknown) => isFault(error, 'chain/unreachable'))
    assert(existsSync(`${options.file}.unfinished`) && !existsSync(options.file))
    const rest = await planDeployment(options)
    assert.deepEqual(
      rest.steps.map(({ kept }) => kept !== undefined),
      contractNames.map((_, i) => i < 3),
    )
    const done: string[] = []
    const addresses = await runDeployment(options, rest, name => done.push(name))
    assert.deepEqual(done, contractNames.slice(3))
    assert(!existsSync(`${options.file}.unfinished`))
    assert.deepEqual(await readAddresses(options.file), addresses)
    await confirmContracts(rpc, addresses)
  })

  test('another run with other parameters, wallet or compiler changes nothing', async () => {
    const text = await readFile(options.file, 'utf8')
    const other = await createWallet({ rpc, chainId: 31_337, key: { mnemonic: devnetMnemonic, account: 1 } })
    const artifacts = { ...options.artifacts, NameRegistry: { abi: [], bytecode: '0x00' } }
    const parameters = deploymentPresets.devnet
    const again = await deployContracts({ ...options, wallet: other, artifacts, parameters, suffix: 'other' })
    assert.deepEqual(again, await readAddresses(options.file))
    assert.equal(await readFile(options.file, 'utf8'), text)
    assert.equal(await other.nonce(), 0)
  })

  test('--replace creates other contracts and keeps the old file', async () => {
    const file = join(folder, 'replaced.json')
    const devnet = { ...options, parameters: deploymentPresets.devnet, file }
    const first = await deployContracts(devnet)
    const second = await deployContracts({ ...devnet, replace: true })
    const third = await deployContracts({ ...devnet, replace: true })
    assert.deepEqual(await readAddresses(file), third)
    assert.deepEqual(await readAddresses(join(folder, 'replaced.old-1.json')), first)
    assert.deepEqual(await readAddresses(join(folder, 'replaced.old-2.json')), second)
    const all = [first, second, third].map(({ contracts }) => contracts.NameRegistry.address)
    assert.equal(new Set(all).size, 3)
  })

  test('a deployment that the chain does not have any more is reported, not replaced', async () => {
    const file = join(folder, 'forgotten.json')
    const devnet = { ...options, parameters: deploymentPresets.devnet, file }
    const { contracts } = await deployContracts(devnet)
    await rpc.call('anvil_setCode', [contracts.NameRegistrar.address, '0x'])
    await assert.rejects(deployContracts(devnet), (error: Fault) => {
      return isFault(error, 'chain/mismatch') && /no code where NameRegistrar was/.test(error.message)
    })
  })

  test('the contracts have the addresses and figures of the plan', async () => {
    const { contracts, suffixNode } = (await readAddresses(options.file))!
    const at = (name: keyof typeof contracts): string => contracts[name]!.address
    const same = async (to: string, text: string, expected: unknown): Promise<void> => {
      const [found] = await view(to, text)
      assert.equal(String(found).toLowerCase(), String(expected), text)
    }
    await same(at('NameRegistry'), 'function profiles() view returns (address)', at('NameResolver'))
    await same(at('NameRegistry'), 'function notice() view returns (uint64)', 30 * 86_400)
    await same(at('NameRegistrar'), 'function registry() view returns (address)', at('NameRegistry'))
    await same(at('NameRegistrar'), 'function token() view returns (address)', at('InxtToken'))
    await same(at('NameRegistry'), 'function suffixNode() view returns (bytes32)', suffixNode)
    await same(at('NameRegistrar'), 'function treasury() view returns (address)', at('Treasury'))
    await same(at('NameRegistrar'), 'function commitmentAgeMin() view returns (uint256)', 60)
    await same(at('SlashPolicy'), 'function registry() view returns (address)', at('EdgeRegistry'))
    await same(at('DomainClaims'), 'function registry() view returns (address)', at('NameRegistry'))
    await same(at('EdgeRegistry'), 'function stakeMin() view returns (uint96)', 10n ** 21n)
    await same(at('InxtToken'), 'function minter() view returns (address)', at('TokenSale'))
    await same(at('InxtToken'), 'function cap() view returns (uint256)', 49_145_000n * 10n ** 18n)
    await same(at('TokenSale'), 'function token() view returns (address)', at('InxtToken'))
  })

  test('INXT is an existing token, a fixed supply, a sale, or minted by the deployer', async () => {
    const holder = `0x${'5e'.repeat(20)}`
    const { production, devnet } = deploymentPresets
    const deploy = async (name: string, token: TokenSource): Promise<string> => {
      const file = join(folder, `${name}.json`)
      const { contracts } = await deployContracts({ ...options, parameters: { ...production, token }, file })
      assert.equal(contracts.TokenSale, undefined)
      return contracts.InxtToken.address
    }
    const supply = await deploy('supply', { kind: 'supply', amount: 1000n, holder })
    assert.equal(await inxtOf(wallet, supply, holder), 1000n)
    await assert.rejects(
      fundAccounts(wallet, supply, [wallet.address], 1000n),
      (error: unknown) => isFault(error, 'chain/reverted') && error.message.includes('MinterMismatch'),
    )
    assert.equal(await deploy('existing', { kind: 'existing', address: supply }), supply)
    const { contracts } = await deployContracts({
      ...options,
      parameters: devnet,
      file: join(folder, 'devnet.json'),
    })
    const minted = contracts.InxtToken.address
    await fundAccounts(wallet, minted, [holder], 1000n)
    assert.equal(await inxtOf(wallet, minted, holder), 1000n)
    await fundAccounts(wallet, minted, [holder], 1500n)
    assert.equal(await inxtOf(wallet, minted, holder), 1000n, 'half of the amount is enough')
  })

  test('a sale that is over, another kind of token, a receiver that takes no ether: each is rejected', async () => {
    const { production } = deploymentPresets
    const { contracts } = (await readAddresses(options.file))!
    const notToken = { kind: 'existing', address: contracts.NameRegistry.address } as const
    const rows: [changed: Partial<DeployOptions>, says: RegExp][] = [
      [
        { parameters: { ...production, token: { kind: 'sale', terms: whitePaperSale } } },
        /closed on 2017-09-28/,
      ],
      [
        { parameters: { ...production, token: notToken } },
        /another contract|NonexistentToken|rejected the call/,
      ],
      [{ receivers: { company: contracts.InxtToken.address } }, /The company 0x\w+ does not accept ether/],
    ]
    for (const [changed, says] of rows) {
      const request = { ...options, ...changed, file: join(folder, 'none.json') }
      await assert.rejects(planDeployment(request), (error: Error) => says.test(error.message))
    }
  })

  test('an empty wallet gets a plan, so that its owner learns the cost', async t => {
    const { rpc, wallet } = options
    const balance = await wallet.balance()
    t.after(() => rpc.call('anvil_setBalance', [wallet.address, `0x${balance.toString(16)}`]))
    await rpc.call('anvil_setBalance', [wallet.address, '0x0'])
    const request = { ...options, receivers: { governor: wallet.address }, file: join(folder, 'none.json') }
    await assert.doesNotReject(planDeployment(request))
  })

  test('another chain, an address without code, and other code are reported', async () => {
    const addresses = (await readAddresses(options.file))!
    const moved = (address: string): typeof addresses => ({
      ...addresses,
      contracts: { ...addresses.contracts, NameRegistry: { ...addresses.contracts.NameRegistry, address } },
    })
    const rows: [typeof addresses, RegExp][] = [
      [{ ...addresses, chainId: 1 }, /is chain 31337, the contracts are on 1/],
      [moved(`0x${'01'.repeat(20)}`), /no code where NameRegistry was: 0x0101/],
      [moved(addresses.contracts.InxtToken.address), /other code/],
    ]
    for (const [given, says] of rows) {
      await assert.rejects(
        confirmContracts(rpc, given, ['NameRegistry']),
        (error: unknown) => isFault(error, 'chain/mismatch') && says.test(error.message),
      )
    }
  })

  test('an invalid file is reported', async () => {
    const file = join(folder, 'broken.json')
    assert.equal(await readAddresses(file), undefined)
    const whole = JSON.parse(await readFile(options.file, 'utf8'))
    const broken = [
      null,
      [],
      {},
      { ...whole, suffixNode: '0x' },
      { ...whole, chainId: '1' },
      { ...whole, format: 3 },
      { ...whole, contracts: { ...whole.contracts, Treasury: undefined } },
      { ...whole, contracts: { ...whole.contracts, TokenSale: { address: '0x' } } },
    ]
    for (const one of broken) {
      await writeFile(file, JSON.stringify(one))
      await assert.rejects(readAddresses(file), (error: unknown) => isFault(error, 'state/broken'))
    }
    await writeFile(file, '{')
    await assert.rejects(readAddresses(file), (error: unknown) => isFault(error, 'state/broken'))
  })
})
