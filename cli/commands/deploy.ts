// `inxt network deploy`: deploys the contracts to a chain, after showing the plan and its cost.
//
// An interrupted deployment is continued. A finished one is shown and never changed, whatever the options; `--replace`
// creates other contracts, and keeps the file of the old ones.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { type PublicNetwork, writeProfile } from '../../client/network-profile.ts'
import { openEndpoints } from '../../client/wallet/chain-access.ts'
import { requireAddress } from '../../client/wallet/parse-address.ts'
import type { Addresses, ContractName } from '../../registry-contract/deployment/contract-addresses.ts'
import {
  deploymentPresets,
  type Parameters,
  type PresetName,
  type Receivers,
  type SaleTerms,
  type TokenSource,
} from '../../registry-contract/deployment/parameters.ts'
import { parseSale } from '../../registry-contract/deployment/sale-file.ts'
import { createChain } from '../../registry-contract/io/chain-endpoint.ts'
import { teamRegistryCreation } from '../../registry-contract/io/deployment/add-teams.ts'
import { type Artifacts, compileContracts } from '../../registry-contract/io/deployment/compile.ts'
import {
  createdBy,
  type DeploymentPlan,
  type DeployOptions,
  finishedDeployment,
  keepOldFile,
  planDeployment,
  runDeployment,
} from '../../registry-contract/io/deployment/deploy-contracts.ts'
import { successorCreation, withSuccessor } from '../../registry-contract/io/deployment/replace-payments.ts'
import { fundAccounts } from '../../registry-contract/io/wallet/mint-tokens.ts'
import { createWallet, type Receipt, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import {
  defaultWalletFile,
  devnetChainId,
  readWalletKey,
} from '../../registry-contract/io/wallet/wallet-file.ts'
import { requireSuffix } from '../../registry-contract/names/label.ts'
import { confirmSpending, sendConfirmed } from '../cost-confirmation.ts'
import { endpointsForOthers } from '../endpoints-for-others.ts'
import { readPassphrase } from '../passphrase-prompt.ts'
import { createTerminal, noticeTerminal, printJson, resultTerminal, type Terminal } from '../terminal.ts'

type Roles = { readonly [K in keyof Receivers]?: string }

interface DeployCommand extends Roles {
  rpc: string
  out: string
  preset?: string
  suffix: string
  token?: string
  supply?: number
  holder?: string
  sale?: string
  wallet?: string
  passphraseFile?: string
  largePurchase?: number
  replace: boolean
  replacePayments?: boolean
  addTeams?: boolean
  faucet?: string
  publicRpc?: string
  yes: boolean
  json: boolean
}

interface Deployment {
  readonly addresses: Addresses
  readonly file: string
  readonly profile: string
  /** It is undefined if an earlier run has finished the deployment. */
  readonly created?: { readonly token: TokenSource; readonly sharedRpc: string }
}

export async function deploy(options: DeployCommand): Promise<void> {
  if (options.addTeams) return addTeams(options)
  if (options.replacePayments) return replacePayments(options)
  const { addresses, file, profile, created } = await deployNetwork(options)
  if (options.json) return printJson({ file, ...(created && { profile }), ...addresses })
  if (created === undefined) return
  const { line, paint } = createTerminal()
  line(`\n  addresses of the contracts  ${paint('cyan', file)}`)
  line(`  profile for others          ${paint('cyan', profile)}`)
  const add = `inxt network add FILE${created.sharedRpc === '' ? ' --rpc URL' : ''}`
  line(`\n  Everybody who has the profile can use the network: ${add}`)
  line(`  ${inxtSource(created.token, addresses)}\n`)
}

async function openTarget(options: DeployCommand, stack: AsyncDisposableStack) {
  const rpc = stack.adopt(openEndpoints(options.rpc)[0]!, one => one.close())
  const chainId = await createChain(rpc).chainId()
  const file = join(options.out, `${chainId}.json`)
  const finished = options.replace ? undefined : await finishedDeployment(rpc, file, chainId)
  return { rpc, chainId, file, profile: join(options.out, `${chainId}-network.json`), finished }
}

export async function deployNetwork(options: DeployCommand): Promise<Deployment> {
  await using stack = new AsyncDisposableStack()
  const { rpc, chainId, file, profile, finished } = await openTarget(options, stack)
  const { faucet, replace } = options
  const terminal = noticeTerminal(options)
  if (finished !== undefined) {
    showFinished(finished, file, terminal)
    // The earlier run may have ended before it wrote the profile.
    if (!existsSync(profile)) {
      const shared = endpointsForOthers(options.rpc, options.publicRpc)
      await writeProfile(profile, { rpc: shared, addresses: finished, edges: [], ...(faucet && { faucet }) })
    }
    return { addresses: finished, file, profile }
  }
  const preset = presetOf(options, chainId)
  const parameters = await parametersOf(options, preset)
  const receivers = receiversOf(options, parameters)
  const suffix = requireSuffix(options.suffix)
  const sharedRpc = endpointsForOthers(options.rpc, options.publicRpc)
  const wallet = await openWallet(options, rpc, chainId)
  const progress = resultTerminal(options)
  const artifacts = await progress.step('contracts compiled', () => compileContracts())
  const request: DeployOptions = {
    rpc,
    wallet,
    artifacts,
    parameters,
    receivers,
    suffix,
    file,
    replace,
    // Scripts for the first release read `contracts.TokenSale`.
    hasClosedSale: parameters.token.kind === 'deployer',
  }
  const plan = await planDeployment(request)
  showPlan(plan, request, preset, terminal)
  if (replace) warnOfReplacement(file, terminal)
  const missing = plan.steps.filter(({ kept }) => kept === undefined)
  const expenses = missing.map(({ name, gas, creation }) => ({
    what: name,
    gas,
    bytes: creation.length / 2,
    inxt: 0n,
  }))
  const { gasPrice, balance: eth, deployer: payer } = plan
  await confirmSpending(wallet, { expenses, gasPrice, eth, payer }, terminal, options.yes)
  const addresses = await progress.bar('contracts created', missing.length, advance =>
    runDeployment(request, plan, () => advance(1)),
  )
  if (parameters.token.kind === 'deployer') {
    const token = addresses.contracts.InxtToken.address
    await progress.step(`the deployer has ${amountText(inxtOfDeployer)} INXT`, () =>
      fundAccounts(wallet, token, [wallet.address], inxtOfDeployer),
    )
  }
  await writeProfile(profile, { rpc: sharedRpc, addresses, edges: [], ...(faucet && { faucet }) })
  return { addresses, file, profile, created: { token: parameters.token, sharedRpc } }
}

type Target = { readonly rpc: DeployOptions['rpc']; readonly addresses: Addresses }

interface Addition {
  readonly option: string
  readonly name: ContractName
  creation(target: Target, wallet: Wallet, artifacts: Artifacts): string | Promise<string>
  addressesAfter(target: Target, creation: string, receipt: Receipt): Promise<Addresses>
}

/** Creates one contract for a finished deployment, and writes its file and its profile again. */
async function addContract(options: DeployCommand, addition: Addition) {
  await using stack = new AsyncDisposableStack()
  const { rpc, file, profile, finished: before } = await openTarget(options, stack)
  if (before === undefined)
    throw new Fault(
      'input/invalid',
      `${addition.option} needs the deployment in ${file}, and no --replace.`,
      {
        hint: 'Name the folder with the addresses of the contracts with --out.',
      },
    )
  const known = (await readJson(profile)) ?? {
    rpc: endpointsForOthers(options.rpc, options.publicRpc),
    edges: [],
  }
  const wallet = await openWallet(options, rpc, before.chainId)
  const data = await addition.creation({ rpc, addresses: before }, wallet, await compileContracts())
  const receipt = await sendConfirmed(wallet, `create ${addition.name}`, { data }, options)
  const addresses = await addition.addressesAfter({ rpc, addresses: before }, data, receipt)
  await keepOldFile(file)
  await writeWhole(file, `${JSON.stringify(addresses, null, 2)}\n`)
  await writeProfile(profile, { ...(known as PublicNetwork), addresses })
  return { file, profile, before, addresses }
}

async function addTeams(options: DeployCommand): Promise<void> {
  if (options.replacePayments)
    throw new Fault('input/invalid', '--add-teams and --replace-payments each need a run of their own.')
  const { file, profile, addresses } = await addContract(options, {
    option: '--add-teams',
    name: 'TeamRegistry',
    creation: (target, _, artifacts) => teamRegistryCreation(target.addresses, artifacts),
    async addressesAfter({ rpc, addresses: before }, creation, receipt) {
      const TeamRegistry = await createdBy(rpc, creation, receipt)
      return { ...before, contracts: { ...before.contracts, TeamRegistry } }
    },
  })
  if (options.json) return printJson({ file, profile, ...addresses })
  const { line } = createTerminal()
  line(`\n  Give ${file} to the operators of edges, and ${profile} to the owners of sites.`)
  line('  An edge knows teams after a restart with that file.\n')
}

/** The governor may be a multisignature wallet, so the command only prints what the governor must announce. */
async function replacePayments(options: DeployCommand): Promise<void> {
  const { file, profile, before, addresses } = await addContract(options, {
    option: '--replace-payments',
    name: 'EdgePayments',
    creation: successorCreation,
    addressesAfter: withSuccessor,
  })
  if (options.json) return printJson({ file, profile, ...addresses })
  const { line } = createTerminal()
  line(
    '\n  The governor must now announce the change. It takes effect after the notice of 30 days or more:\n',
  )
  line(`    inxt powers grant collector ${addresses.contracts.EdgePayments!.address}`)
  line(`    inxt powers revoke collector ${before.contracts.EdgePayments!.address}`)
  line(`\n  Give ${file} to the operators of edges, and ${profile} to the owners of sites.\n`)
}

/** Tells the founder who can obtain INXT, and how. */
function inxtSource(token: TokenSource, { contracts }: Addresses): string {
  switch (token.kind) {
    case 'existing':
      return `INXT is the token ${token.address}: its holders can use this network.`
    case 'supply':
      return `All INXT belongs to ${token.holder}, who can give it away: inxt wallet send ADDRESS AMOUNT`
    case 'sale':
      return (
        `Everybody can buy INXT during the sale: inxt wallet send ${contracts.TokenSale?.address} 1 --currency eth\n` +
        '  After it, `inxt wallet claim` gets the INXT, or the ETH if the sale failed.'
      )
    default:
      return 'Your wallet has the INXT. Give it away with `inxt wallet send`, or to everybody with `inxt faucet`.'
  }
}

/** A minute or two of a busy chain for each contract. */
const receiptPatienceMs = 300_000

/** On a development chain INXT has no value. */
const inxtOfDeployer = 1_000_000n * 10n ** 18n

async function openWallet(
  options: DeployCommand,
  rpc: DeployOptions['rpc'],
  chainId: number,
): Promise<Wallet> {
  const walletFile = options.wallet ?? defaultWalletFile()
  const passphrase = (): Promise<string> => readPassphrase({ file: options.passphraseFile }, walletFile)
  const key = await readWalletKey(walletFile, { chainId, passphrase })
  return createWallet({ rpc, chainId, key, receiptDeadlineMs: receiptPatienceMs })
}

/** On a development chain nobody chooses where INXT comes from, unless they say so. */
function presetOf(options: DeployCommand, chainId: number): string {
  const isChosen = sourcesIn(options).length > 0
  return options.preset ?? (chainId === devnetChainId && !isChosen ? 'devnet' : 'production')
}

type TokenOptions = Pick<DeployCommand, 'token' | 'supply' | 'holder' | 'sale' | 'largePurchase'>

/** Lists the sources of INXT that the options name. */
function sourcesIn({ token, supply, sale }: TokenOptions): unknown[] {
  return [token, supply, sale].filter(one => one !== undefined)
}

export async function parametersOf(options: TokenOptions, preset: string): Promise<Parameters> {
  if (!Object.hasOwn(deploymentPresets, preset)) {
    const known = Object.keys(deploymentPresets).join(', ')
    throw new Fault('input/invalid', `--preset ${preset}: there is no such preset (${known})`)
  }
  const policy = deploymentPresets[preset as PresetName]
  const isChosen = sourcesIn(options).length > 0
  return { ...policy, token: 'token' in policy && !isChosen ? policy.token : await tokenOf(options) }
}

/** Exactly one source of INXT: otherwise a network has two tokens, or nobody can have any. */
async function tokenOf(options: TokenOptions): Promise<TokenSource> {
  const { token, supply, holder, sale } = options
  if (sourcesIn(options).length !== 1) {
    throw new Fault('input/invalid', 'Choose where INXT comes from: --token, --supply or --sale.', {
      hint: 'Name a token that exists, a fixed supply with its --holder, or a file with the terms of a sale.',
    })
  }
  if (token !== undefined) return { kind: 'existing', address: requireAddress(token, 'an address (--token)') }
  if (sale !== undefined) return { kind: 'sale', terms: await readSale(sale, options.largePurchase) }
  if (holder === undefined)
    throw new Fault('input/invalid', '--supply needs --holder: the account that gets it.')
  const amount = BigInt(supply!) * 10n ** 18n
  return { kind: 'supply', amount, holder: requireAddress(holder, 'an address (--holder)') }
}

async function readSale(file: string, largePurchase: number | undefined): Promise<SaleTerms> {
  const value = await readJson(file)
  if (value === undefined) throw new Fault('input/invalid', `--sale ${file}: there is no such file`)
  const terms = parseSale(value, file)
  return largePurchase === undefined ? terms : { ...terms, largeWei: BigInt(largePurchase) * 10n ** 18n }
}

/** Money and power go to accounts that somebody named; on a development chain to the deployer. */
function receiversOf(options: DeployCommand, { token }: Parameters): Roles {
  const roles = ['governor', 'treasury', 'team', 'company', 'bounty'] as const
  const required = roles.filter((_, i) => token.kind === 'sale' || (token.kind !== 'deployer' && i < 2))
  const missing = required.filter(role => options[role] === undefined)
  if (missing.length > 0) {
    throw new Fault('input/invalid', `Name the accounts: ${missing.map(role => `--${role}`).join(', ')}.`, {
      hint: 'The governor announces changes of policy, the treasury account spends the rent of names.',
    })
  }
  const given = roles.filter(role => options[role] !== undefined)
  return Object.fromEntries(
    given.map(role => [role, requireAddress(options[role]!, `an address (--${role})`)]),
  )
}

function showFinished({ chainId, suffix, contracts }: Addresses, file: string, terminal: Terminal): void {
  terminal.line(`\n  The contracts for ${suffix} are on chain ${chainId} already. Nothing was changed.\n`)
  const rows = Object.entries(contracts).map(([name, { address }]) => [name, address, 'is there'])
  terminal.table(['contract', 'address', ''], rows)
  terminal.line(
    `\n  The addresses are in ${terminal.paint('cyan', file)}. --replace creates another deployment.\n`,
  )
}

function warnOfReplacement(file: string, terminal: Terminal): void {
  const warning = 'The new contracts know no names, claims or stakes of the old ones.'
  terminal.line(`\n  ${terminal.paint('yellow', warning)}`)
  terminal.line(`  ${file} is kept under another name. Edges that use it still work.`)
}

function showPlan(plan: DeploymentPlan, request: DeployOptions, preset: string, terminal: Terminal): void {
  const { parameters, suffix, file } = request
  terminal.line(
    `\n  chain ${plan.chainId} at ${request.rpc.host}, preset ${preset}, deployer ${plan.deployer}\n`,
  )
  terminal.table(
    ['contract', 'address', ''],
    plan.steps.map(({ name, address, kept }) => [name, address, kept ? 'is there' : 'to be created']),
  )
  const { names, edges, token } = parameters
  const { periodS, withdrawalS, burnedBips } = parameters.payments
  const { treasury, governor } = plan.receivers
  const rents = names.rentsInxt.map(rent => amountText(rent)).join(', ')
  const lines: [what: string, text: string][] = [
    ['names', `under ${suffix}; a year of 1, 2, 3, 4, 5+ characters: ${rents} INXT`],
    ['', `commitments usable after ${names.commitmentAgeMinS} s, until ${names.commitmentAgeMaxS} s`],
    ['', `premium from ${amountText(names.premiumStartInxt)} INXT`],
    ['edges', `stake from ${amountText(edges.stakeMin)} INXT, unbonding ${edges.unbondingS} s`],
    ['', `a reporter gets ${edges.rewardBips / 100} % of a slashed stake`],
    [
      'payments',
      `by periods of ${periodS} s, withdrawals after ${withdrawalS} s, ${burnedBips / 100} % burned`,
    ],
    ['governor', `${governor} announces changes of policy`],
    ['treasury', `${treasury} spends the rent`],
    ...tokenLines(token, plan.receivers),
    ['file', file],
  ]
  terminal.line()
  for (const [what, text] of lines) terminal.line(`  ${terminal.paint('dim', what.padEnd(10))}${text}`)
}

function tokenLines(
  token: TokenSource,
  { team, company, bounty }: Receivers,
): [what: string, text: string][] {
  if (token.kind === 'existing') return [['token', `${token.address}, which exists`]]
  if (token.kind === 'supply') return [['token', `${amountText(token.amount)} INXT, all for ${token.holder}`]]
  if (token.kind === 'deployer') return [['token', 'minted by the deployer']]
  const { terms: sale } = token
  const time = (seconds: number): string =>
    new Date(seconds * 1000).toISOString().slice(0, 16).replace('T', ' ')
  const [minimum, cap, large] = [sale.minimumWei, sale.capWei, sale.largeWei].map(wei => amountText(wei))
  return [
    ['token', 'sold for ether'],
    ['sale', `${sale.rate} INXT per ETH, ${time(sale.opensAt)} to ${time(sale.closesAt)} UTC`],
    ['', `${minimum} to ${cap} ETH, large above ${large} ETH`],
    ['', `team ${team}, company ${company}, bounty ${bounty}`],
  ]
}
