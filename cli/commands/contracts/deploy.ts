// `inxt network deploy`: deploys the contracts to a chain, after showing the plan and its cost.

import { amountText } from '../../../base/text/token-amount.ts'
import {
  type ContractsPlan,
  type Deployment,
  type DeploymentRequest,
  deployContracts,
} from '../../../client/contracts/deploy-contracts.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import type { Receivers, TokenSource } from '../../../registry-contract/deployment/parameters.ts'
import { payerOf, type SpendingOptions } from '../../cost-confirmation.ts'
import { promptFor } from '../../open-chain.ts'
import { createTerminal, noticeTerminal, printJson, printWarning, type Terminal } from '../../terminal.ts'

interface DeployCommand extends DeploymentRequest, SpendingOptions {
  readonly wallet?: string
  readonly passphraseFile?: string
}

export async function deploy(options: DeployCommand): Promise<void> {
  const { addresses, file, profile, created } = await deployNetwork(options)
  if (options.json) return printJson({ file, ...(created && { profile }), ...addresses })
  if (created === undefined) return
  const { line, paint } = createTerminal()
  line(`\n  addresses of the contracts  ${paint('cyan', file)}`)
  line(`  profile for others          ${paint('cyan', profile)}`)
  const add = `inxt network add FILE${created.sharedRpc === '' ? ' --rpc URL' : ''}`
  line(`\n  Anyone who has the profile can use the network: ${add}`)
  line(`  ${inxtSource(created.token, addresses)}\n`)
}

export async function deployNetwork(options: DeployCommand): Promise<Deployment> {
  const terminal = noticeTerminal(options)
  const deployment = await deployContracts({
    ...options,
    ...payerOf(options),
    walletFile: options.wallet,
    passphrase: promptFor(options),
    onWarning: printWarning,
    onPlan(plan) {
      showPlan(plan, terminal)
      if (options.replace) warnOfReplacement(plan.file, terminal)
    },
  })
  if (deployment.created === undefined) showFinished(deployment.addresses, deployment.file, terminal)
  return deployment
}

/** Tells the network's creator who can obtain INXT, and how. */
function inxtSource(token: TokenSource, { contracts }: Addresses): string {
  switch (token.kind) {
    case 'existing':
      return `INXT is the token ${token.address}: its holders can use this network.`
    case 'supply':
      return `All INXT belongs to ${token.holder}, who can give it away: inxt wallet send ADDRESS AMOUNT`
    case 'sale':
      return (
        `Anyone can buy INXT during the sale: inxt wallet send ${contracts.TokenSale?.address} 1 --currency eth\n` +
        '  After it, `inxt wallet claim` gets the INXT, or the ETH if the sale failed.'
      )
    default:
      return 'Your wallet has the INXT. Give it away with `inxt wallet send`, or to everybody with `inxt faucet`.'
  }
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

function showPlan(plan: ContractsPlan, terminal: Terminal): void {
  const { parameters, suffix, file, preset } = plan
  terminal.line(`\n  chain ${plan.chainId} at ${plan.host}, preset ${preset}, deployer ${plan.deployer}\n`)
  terminal.table(
    ['contract', 'address', ''],
    plan.steps.map(({ name, address, kept }) => [name, address, kept ? 'is there' : 'to be created']),
  )
  const { names, edges, token } = parameters
  const { periodS, withdrawalS, burnedBips } = parameters.payments
  const { treasury, governor } = plan.receivers
  const rents = names.rentsInxt.map(rent => amountText(rent)).join(', ')
  const span = (seconds: number): string => durationText(1000 * seconds)
  const lines: [what: string, text: string][] = [
    ['names', `under ${suffix}; a year of 1, 2, 3, 4, 5+ characters: ${rents} INXT`],
    ['', `commitments usable after ${names.commitmentAgeMinS} s, until ${span(names.commitmentAgeMaxS)}`],
    ['', `premium from ${amountText(names.premiumStartInxt)} INXT`],
    ['edges', `stake from ${amountText(edges.stakeMin)} INXT, unbonding ${span(edges.unbondingS)}`],
    ['', `a reporter gets ${edges.rewardBips / 100} % of a slashed stake`],
    [
      'payments',
      `by periods of ${span(periodS)}, withdrawals after ${span(withdrawalS)}, ${burnedBips / 100} % burned`,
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
  const minimum = amountText(sale.minimumWei)
  const cap = amountText(sale.capWei)
  const large = amountText(sale.largeWei)
  return [
    ['token', 'sold for ether'],
    ['sale', `${sale.rate} INXT per ETH, ${time(sale.opensAt)} to ${time(sale.closesAt)} UTC`],
    ['', `${minimum} to ${cap} ETH, large above ${large} ETH`],
    ['', `team ${team}, company ${company}, bounty ${bounty}`],
  ]
}
