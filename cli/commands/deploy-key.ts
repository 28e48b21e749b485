// `inxt deploy-key`: keys for build servers. A deploy key is an account of its own, which the chain allows to change
// the content of one name, and nothing else. It pays its gas itself, so it gets a little ETH.

import { stat } from 'node:fs/promises'
import { Fault } from '../../base/fault.ts'
import { amountText, parseAmount } from '../../base/text/token-amount.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { type Call, zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { createKeystore } from '../../registry-contract/io/wallet/keystore.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { confirmExpenses } from '../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { choosePassphrase } from '../passphrase-prompt.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, quiet } from '../terminal.ts'

interface KeyOptions extends AccountOptions {
  yes: boolean
  json: boolean
}

interface NewOptions extends KeyOptions {
  out?: string
  eth: string
  keyPassphraseFile?: string
}

/** An existing file is used again, so that an interrupted command can be repeated. */
async function openKey(file: string, passphraseFile: string | undefined): Promise<string> {
  const isThere = await stat(file).then(
    () => true,
    () => false,
  )
  const address = isThere ? await readWalletAddress(file) : undefined
  if (address !== undefined) return address
  return createKeystore({ file, passphrase: await choosePassphrase({ file: passphraseFile }) })
}

export async function deployKeyNew(typed: string, options: NewOptions): Promise<void> {
  const wei = options.eth === '0' ? 0n : parseAmount(options.eth)
  if (wei === undefined)
    throw new Fault('input/invalid', `--eth: ${JSON.stringify(options.eth)} is not an amount`)
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const before = await delegateOf(chain, name)
  const file = options.out ?? `${name}.deploy-key.json`
  const { wallet, registrar } = await chain.openRegistrar()
  await requireOwner(chain, name, wallet.address)
  const address = await openKey(file, options.keyPassphraseFile ?? options.passphraseFile)
  const steps: Step[] = []
  if (before !== address) {
    const replaced = before === undefined ? '' : `, instead of ${before}`
    const call = await registrar.calls.setDelegate(name, address)
    steps.push({ what: `let ${address} publish ${name}${replaced}`, call })
  }
  const missingWei = wei - (await chain.balancesOf(address)).eth
  if (missingWei > 0n) {
    const what = `send ${amountText(missingWei)} ETH to it, for gas`
    steps.push({ what, call: { to: address, data: '0x', value: `0x${missingWei.toString(16)}` } })
  }
  await carryOut(wallet, steps, options)
  if (options.json) return printJson({ name, address, file })
  const terminal = createTerminal()
  terminal.line(`\n  ${address} can publish ${name}, and do nothing else with it.`)
  terminal.line(`  Its key is in ${file}, encrypted. Give a build server the file and its passphrase:`)
  terminal.line(`  INXT_PASSPHRASE=… inxt publish FOLDER ${name} --wallet ${file} --yes\n`)
}

export async function deployKeyList(typed: string, options: KeyOptions): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const address = await delegateOf(chain, name)
  const keys = address === undefined ? [] : [{ address, eth: (await chain.balancesOf(address)).eth }]
  if (options.json) return printJson(keys.map(({ address, eth }) => ({ address, ethWei: `${eth}` })))
  const terminal = createTerminal()
  terminal.line()
  for (const { address, eth } of keys)
    terminal.line(`  ${address} can publish ${name}, and has ${amountText(eth, 'down')} ETH for gas`)
  if (keys.length === 0) terminal.line(`  ${name} has no deploy key. Make one: inxt deploy-key new ${name}`)
  terminal.line()
}

export async function deployKeyRevoke(typed: string, options: KeyOptions): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const before = await delegateOf(chain, name)
  if (before !== undefined) {
    const { wallet, registrar } = await chain.openRegistrar()
    await requireOwner(chain, name, wallet.address)
    const call = await registrar.calls.setDelegate(name, zeroAddress)
    const what = `stop ${before} from publishing ${name}`
    await carryOut(wallet, [{ what, call }], options)
  }
  if (options.json) return printJson({ name, revoked: before ?? null })
  const text = before === undefined ? `${name} has no deploy key` : `${before} can publish ${name} no more`
  createTerminal().line(`\n  ${text}.\n`)
}

async function delegateOf({ reader, addresses }: OpenChain, name: string): Promise<string | undefined> {
  const { delegate } = await readName(reader, addresses, name)
  return delegate === zeroAddress ? undefined : delegate
}

async function requireOwner({ reader, addresses }: OpenChain, name: string, wallet: string): Promise<void> {
  const { owner, expiresAt } = await readName(reader, addresses, name)
  if ((await reader.now()) * 1000 >= expiresAt) {
    throw new Fault('input/invalid', `the name ${name} is not registered`, {
      hint: `Register it first: inxt name register ${name}`,
    })
  }
  if (owner !== wallet) throw new Fault('name/taken', `${name} belongs to ${owner}; the wallet is ${wallet}`)
}

interface Step {
  readonly what: string
  readonly call: Call
}

async function carryOut(wallet: Wallet, steps: readonly Step[], options: KeyOptions): Promise<void> {
  if (steps.length === 0) return
  const expenses = await Promise.all(
    steps.map(async ({ what, call }) => ({ what, gas: await wallet.estimate(call), inxt: 0n })),
  )
  await confirmExpenses(wallet, expenses, options)
  const terminal = options.json ? quiet : createTerminal()
  for (const { what, call } of steps) await terminal.step(what, () => wallet.send(call))
}
