// The manual's steps for a hardware wallet, by a newcomer who has only ETH. The page sees a browser wallet either way.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { addressesOf } from '../../client/network/network-profile.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { shopAddress, shopCall } from '../../registry-contract/io/wallet/token-shop.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { startInxt } from '../harness/launcher.ts'
import { inxt, outputOf } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { confirm, openAs, visit } from './owner-pages.ts'
import type { SharedDevnet } from './suite-devnet.ts'

/** Numbers of accounts. The newcomer's has nothing. */
const [founder, newcomer] = [0, 20]

export async function publishWithOnlyEth(browser: Browser, shared: SharedDevnet): Promise<void> {
  const { data, folder, network } = shared
  const run = async (...words: string[]) => outputOf(await inxt([...words, '--data', data, '--yes']))
  await using stack = new AsyncDisposableStack()
  const rpc = stack.adopt(createRpc({ url: network.rpc }), one => one.close())
  const walletOf = (account: number) =>
    createWallet({ rpc, chainId: devnetChainId, key: { mnemonic: devnetMnemonic, account } })
  await run('shop', '--price', '0.001', '--add', '100')
  const closing = shopCall(shopAddress(await addressesOf(network))!, 'setPrice', 0n)
  stack.defer(async () => void (await (await walletOf(founder)).send(closing)))
  await run('wallet', 'send', (await walletOf(newcomer)).address, '1', '--currency', 'eth')

  const listen = `${network.edges[0]!.address}:15390`
  const dashboard = stack.use(startInxt(['dashboard', '--data', data, '--listen', listen]))
  const [address] = await dashboard.printed(/http:\S+(?=\s)/)
  const page = await openAs(browser, shared, newcomer, address)
  stack.use(page.context())

  const site = join(folder, 'newcomer')
  const write = (text: string) => writeFile(join(site, 'index.html'), text)
  const served = async () => `${(await fetchSite(network.edges[0]!, 'newcomer.inxt', '/')).body}`
  await mkdir(site)
  await write('first')
  await visit(page, 'sites/_new')
  await page.getByLabel('Name of the site').fill('newcomer')
  await page.locator('input[type=file]').setInputFiles(site)
  await page.getByRole('button', { name: 'Show changes' }).click()
  await page.getByRole('button', { name: 'Publish', exact: true }).click()
  await page.getByText('buy 1 INXT for 0.001 ETH').waitFor()
  await page.getByRole('button', { name: 'Yes, pay' }).click()
  await page.getByRole('link', { name: 'Go to newcomer' }).click()
  assert.equal(await served(), 'first')

  await visit(page, 'sites/newcomer/secrets')
  const passphrase = 'kept in a drawer'
  await confirm(page, 'New deploy key', { 'Passphrase of the key': passphrase }, 'Create the key')
  await page.getByRole('button', { name: 'Yes, pay' }).click()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download the key' }).click(),
  ])
  const [key, passphraseFile] = [join(folder, 'newcomer.json'), join(folder, 'newcomer.txt')]
  await Promise.all([download.saveAs(key), writeFile(passphraseFile, passphrase), write('second')])
  await run('publish', site, 'newcomer', '--wallet', key, '--passphrase-file', passphraseFile)
  assert.equal(await served(), 'second')
}
