import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { isFault } from '../../../base/fault.ts'
import { parametersOf } from '../../../client/contracts/deployment-terms.ts'
import * as library from '../../../client/inxt.ts'
import { deploymentPresets } from '../../../registry-contract/deployment/parameters.ts'
import { devnetMnemonic, startAnvil } from '../../../registry-contract/io/deployment/anvil.ts'

const address = `0x${'5e'.repeat(20)}`

test('a preset never replaces the source of INXT that somebody chose', async () => {
  const { devnet } = deploymentPresets
  assert.deepEqual(await parametersOf({}, 'devnet'), devnet)
  for (const preset of ['devnet', 'production']) {
    const { token } = await parametersOf({ token: address }, preset)
    assert.deepEqual(token, { kind: 'existing', address })
  }
  const supply = { kind: 'supply', amount: 5n * 10n ** 18n, holder: address }
  assert.deepEqual((await parametersOf({ supply: 5, holder: address }, 'devnet')).token, supply)
  for (const options of [{ token: address, supply: 5 }, { supply: 5 }])
    await assert.rejects(parametersOf(options, 'devnet'), error => isFault(error, 'input/invalid'))
})

test('the JSON of the devnet preset has its contracts, and no sale', async t => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-deploy-'))
  const anvil = await startAnvil({ port: 0 })
  t.after(() => anvil.stop())
  const wallet = join(folder.path, 'wallet.json')
  await writeFile(wallet, JSON.stringify({ mnemonic: devnetMnemonic, account: 0 }))
  const words = `network deploy --preset devnet --rpc ${anvil.url} --wallet ${wallet} --out ${folder.path} --yes --json`
  const program = join(import.meta.dirname, '..', '..', 'inxt.mjs')
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...words.split(' ')])
  const { contracts } = JSON.parse(stdout)
  for (const name of ['InxtToken', 'NameRegistry', 'NameRegistrar', 'EdgeRegistry', 'DomainClaims'])
    assert.match(contracts[name]?.address ?? name, /^0x[0-9a-f]{40}$/)
  assert.equal(contracts.TokenSale, undefined)

  const inxt = (line: string) => promisify(execFile)(process.execPath, [program, ...line.split(' ')])
  const { file, profile: _profile, ...addresses } = JSON.parse(stdout)
  const { TeamRegistry: _, ...released } = contracts
  await writeFile(file, JSON.stringify({ ...addresses, contracts: released }))
  const create = `team create ada --rpc ${anvil.url} --addresses ${file} --wallet ${wallet} --yes`
  await assert.rejects(inxt(create), /too old for teams/)
})

test('a program deploys the contracts and pays a new wallet, only with consent to the cost', async t => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-deploy-'))
  const anvil = await startAnvil({ port: 0 })
  t.after(() => anvil.stop())
  const walletFile = join(folder.path, 'wallet.json')
  await writeFile(walletFile, JSON.stringify({ mnemonic: devnetMnemonic, account: 0 }))
  const request = { rpc: anvil.url, out: folder.path, suffix: 'inxt', walletFile }
  const confirm = async () => {}
  await assert.rejects(library.deployContracts(request), { code: 'wallet/refused' })
  const { profile } = await library.deployContracts({ ...request, confirm })
  const network = { ...(await library.openNetwork(profile)), walletFile }
  const made = await library.createWalletFile({
    file: join(folder.path, 'new.json'),
    passphrase: async () => 'a long passphrase',
  })
  const payment = { network, to: made.address, currency: 'inxt', amountWei: 7n } as const
  await assert.rejects(library.sendFunds(payment), { code: 'wallet/refused' })
  await assert.rejects(library.sendFunds({ ...payment, confirm, amountWei: -1n }), { code: 'input/invalid' })
  await library.sendFunds({ ...payment, confirm })
  const balance = await library.readBalance({ network: { ...network, walletFile: made.file } })
  assert.deepEqual(balance, { address: made.address, ethWei: 0n, inxtWei: 7n })
})
