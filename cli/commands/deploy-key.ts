// `inxt key deploy`: keys for build servers. A deploy key is an account of its own, which the chain allows to change
// the content of one name. Edges allow it more only by its scopes. It pays its gas itself, so it gets a little ETH.

import { existsSync } from 'node:fs'
import { Fault, withoutFault } from '../../base/fault.ts'
import { amountText, parseAmount } from '../../base/text/token-amount.ts'
import type { ListedDeployKey } from '../../client/dashboard/command-results.ts'
import { lastPublication } from '../../client/live-publisher.ts'
import { requireRight, scopesOf } from '../../client/rights.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { openKeyFile } from '../../registry-contract/built-in/io/key-file.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { setTextCall } from '../../registry-contract/io/text-records.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { createKeystore } from '../../registry-contract/io/wallet/keystore.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import {
  allScopes,
  formatScopes,
  type Scope,
  scopesKey,
  scopeTexts,
} from '../../registry-contract/signed/access-rules.ts'
import { openChainFor } from '../open-chain.ts'
import { choosePassphrase } from '../passphrase-prompt.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning } from '../terminal.ts'
import { confirmAccessChange } from './confirm-access-change.ts'
import { type SendingOptions, type Step, sendSteps } from './wallet/send-steps.ts'
import { warnOfSource } from './warn-of-source.ts'

interface NewOptions extends SendingOptions {
  out?: string
  scope?: string[]
  eth: string
  keyPassphraseFile?: string
}

/** An existing file is used again, so that an interrupted command can be repeated. */
async function openKey(file: string, passphraseFile: string | undefined): Promise<string> {
  const address = existsSync(file) ? await readWalletAddress(file) : undefined
  if (address !== undefined) return address
  return createKeystore({ file, passphrase: await choosePassphrase({ file: passphraseFile }) })
}

export async function deployKeyNew(typed: string, options: NewOptions): Promise<void> {
  const wei = options.eth === '0' ? 0n : parseAmount(options.eth)
  if (wei === undefined)
    throw new Fault('input/invalid', `--eth: ${JSON.stringify(options.eth)} is not an amount`)
  const asked = options.scope && requireScopes(options.scope)
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const before = await delegateOf(chain, name)
  const file = options.out ?? `${name}.deploy-key.json`
  const { wallet, registrar } = await chain.openRegistrar()
  await requireRight(chain, wallet.address, 'manage', name)
  const isPrivate = isPrivateNetwork(chain.addresses)
  const address = isPrivate
    ? (await openKeyFile(file)).address
    : await openKey(file, options.keyPassphraseFile ?? options.passphraseFile)
  const steps: Step[] = []
  const present = await scopesOf(chain, name, address)
  // The present key keeps its scopes. The first deployment of the contracts cannot limit any key.
  const isKept = before === address || chain.addresses.contracts.NameResolver === undefined
  const scopes = asked ?? (isKept ? present : [])
  // The limit comes first, because a key without a record has all scopes.
  if (scopes.join() !== present.join()) {
    const call = setTextCall(chain.addresses, name, scopesKey(address), formatScopes(scopes))
    steps.push({ what: `give ${address} the scopes: ${formatScopes(scopes)}`, call })
  }
  if (before !== address) {
    const replaced = before === undefined ? '' : `, instead of ${before}`
    const call = await registrar.calls.setDelegate(name, address)
    steps.push({ what: `let ${address} publish ${name}${replaced}`, call })
  }
  const missingWei = wei - (await chain.balancesOf(address)).eth
  if (missingWei > 0n && !isPrivate) {
    const what = `send ${amountText(missingWei)} ETH to it, for gas`
    steps.push({ what, call: { to: address, data: '0x', value: `0x${missingWei.toString(16)}` } })
  }
  const unconfirmedEdges = await carryOut(chain, wallet, steps, options)
  if (before !== undefined && before !== address) await warnOfSource(chain, name)
  if (options.json) return printJson({ name, address, file, scopes, unconfirmedEdges })
  const terminal = createTerminal()
  terminal.line(`\n  ${address} can publish ${name}.`)
  for (const line of rightsLines(scopes)) terminal.line(`  ${line}`)
  if (isPrivate) {
    terminal.line(`  Its key is in ${file}. Keep the file secret, and give it to a build server:`)
    const { suffix } = chain.addresses
    return terminal.line(
      `  inxt network add ${suffix} && inxt publish FOLDER ${name} --network ${suffix} --wallet ${file}\n`,
    )
  }
  terminal.line(`  Its key is in ${file}, encrypted. Give a build server the file and its passphrase:`)
  terminal.line(`  INXT_PASSPHRASE=… inxt publish FOLDER ${name} --wallet ${file} --yes\n`)
}

export async function deployKeyList(typed: string, options: SendingOptions): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const address = await delegateOf(chain, name)
  if (address === undefined) {
    if (options.json) return printJson([])
    return createTerminal().line(`\n  ${name} has no deploy key. Make one: inxt key deploy new ${name}\n`)
  }
  const { eth } = await chain.balancesOf(address)
  const scopes = await scopesOf(chain, name, address)
  if (options.json) return printJson([{ address, ethWei: `${eth}`, scopes } satisfies ListedDeployKey])
  const terminal = createTerminal()
  const funds = isPrivateNetwork(chain.addresses) ? '' : `, and has ${amountText(eth, 'down')} ETH for gas`
  terminal.line(`\n  ${address} can publish ${name}${funds}`)
  for (const line of rightsLines(scopes)) terminal.line(`  ${line}`)
  terminal.line()
}

export async function deployKeyRevoke(typed: string, options: SendingOptions): Promise<void> {
  const name = await siteLabel(typed)
  await using chain = await openChainFor(options)
  const before = await delegateOf(chain, name)
  let unconfirmedEdges: string[] = []
  let liveVersion: string | undefined
  if (before !== undefined) {
    const { wallet, registrar } = await chain.openRegistrar()
    await requireRight(chain, wallet.address, 'manage', name)
    const call = await registrar.calls.setDelegate(name, zeroAddress)
    const what = `stop ${before} from publishing ${name}`
    unconfirmedEdges = await carryOut(chain, wallet, [{ what, call }], options)
    await warnOfSource(chain, name)
    liveVersion = await warnOfLiveVersion(chain, name, before)
  }
  if (options.json) return printJson({ name, revoked: before ?? null, unconfirmedEdges, liveVersion })
  const text = before === undefined ? `${name} has no deploy key` : `${before} can publish ${name} no more`
  createTerminal().line(`\n  ${text}.\n`)
}

/** Returns the live version if the key published it. The key is revoked by now, so a silent chain is no error. */
async function warnOfLiveVersion(chain: OpenChain, name: string, key: string): Promise<string | undefined> {
  const last = await lastPublication(chain, name).catch(error => {
    withoutFault(error)
    printWarning(`It is unknown who published the live version. Check \`inxt history ${name}\`.`)
  })
  if (last?.by !== key || last.root === undefined) return undefined
  printWarning(
    `This key published the live version, ${last.root}, which goes on reading the secrets. ` +
      'If you distrust the key, publish a version that you trust before you replace them.',
  )
  return last.root
}

function requireScopes(typed: readonly string[]): readonly Scope[] {
  const words = typed.flatMap(text => text.split(','))
  const unknown = words.find(word => !['publish', 'all', ...allScopes].includes(word))
  if (unknown !== undefined) {
    throw new Fault('input/invalid', `--scope: there is no scope ${JSON.stringify(unknown)}`, {
      hint: `The scopes are publish, ${allScopes.join(', ')} and all.`,
    })
  }
  return allScopes.filter(scope => words.includes(scope) || words.includes('all'))
}

function rightsLines(scopes: readonly Scope[]): string[] {
  const rights = ['register its services', ...scopes.map(scope => scopeTexts[scope])]
  return [
    `It can also ${new Intl.ListFormat('en-GB').format(rights)}.`,
    "Code that it publishes can read the site's secrets, stored values and volumes.",
    ...(scopes.length < allScopes.length ? ['Edges of an earlier version give it every scope.'] : []),
  ]
}

async function delegateOf({ reader, addresses }: OpenChain, name: string): Promise<string | undefined> {
  const { delegate } = await readName(reader, addresses, name)
  return delegate === zeroAddress ? undefined : delegate
}

/** Returns the addresses of the edges that did not confirm the change. */
async function carryOut(
  chain: OpenChain,
  wallet: Wallet,
  steps: readonly Step[],
  options: SendingOptions,
): Promise<string[]> {
  if (steps.length === 0) return []
  const receipts = await sendSteps(wallet, steps, options)
  return confirmAccessChange(chain, receipts.at(-1)!.blockNumber, options)
}
