// `inxt account`: the deposit from which the owner of sites pays edges, and the terms on which they may bill it.

import { Fault, withoutFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import {
  type AccountChange,
  type AccountPlan,
  OwnerAccount,
  requireAmount,
  timeText,
} from '../../client/payments/owner-account.ts'
import { paidEdges } from '../../client/payments/paid-edges.ts'
import type { Review } from '../../client/payments/review-edges.ts'
import { payingTeam } from '../../client/team/change-open-team.ts'
import { requireAddress } from '../../client/wallet/parse-address.ts'
import { approvalCall, createPayment } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import { callAsTeam } from '../../registry-contract/io/wallet/team-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { total } from '../../registry-contract/payments/bills.ts'
import { periodsPerDay } from '../../registry-contract/payments/choose-edges.ts'
import { fundedUntil, isLow } from '../../registry-contract/payments/funds.ts'
import { parsePrices, pricesText, pricesToJson } from '../../registry-contract/payments/prices.ts'
import { confirmExpenses } from '../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson, printWarning, quiet } from '../terminal.ts'
import { type SendingOptions, sendSteps } from './wallet/send-steps.ts'

interface RuleOptions {
  dailyMax?: string
  approvers?: string
}

const isoText = (seconds: number | undefined): string | null =>
  seconds === undefined ? null : new Date(seconds * 1000).toISOString()

/** Names and addresses come from the events of the chain, which not every endpoint lists. */
async function overviewOf(account: OwnerAccount) {
  const { terms, contracts } = account.state
  const [names, all] = await Promise.all([
    account.names().catch(withoutFault),
    terms && paidEdges(account.chain, contracts).catch(withoutFault),
  ])
  const edges = [...(terms?.caps ?? [])].map(([entry, cap]) => {
    return { entry, cap, address: all?.find(edge => edge.entry === entry)?.address ?? null }
  })
  return { ...account.state, names, edges }
}

type Overview = Awaited<ReturnType<typeof overviewOf>>

function accountJson({ payer, funds, terms, approvers, now, names, edges }: Overview): object {
  const { balance, available, dailyMax, leaving, withdrawableAt } = funds
  return {
    address: payer,
    balanceWei: `${balance}`,
    availableWei: `${available}`,
    dailyMaxWei: `${dailyMax}`,
    fundedUntil: isoText(fundedUntil(funds, now)),
    withdrawal: withdrawableAt === 0 ? null : { wei: `${leaving}`, at: isoText(withdrawableAt) },
    approvers: approvers === undefined ? null : { needed: approvers.needed, keys: approvers.keys },
    terms:
      terms === undefined
        ? null
        : {
            from: isoText(terms.from),
            pricesMaxWei: pricesToJson(terms.pricesMax),
            edges: edges.map(({ entry, address, cap }) => ({ entry, address, capWei: `${cap}` })),
          },
    names: names ?? null,
  }
}

function warningsOf({ funds, contracts, takesVouchers, names, edges }: Overview): string[] {
  const unaccepted = names?.flatMap(({ name, isAccepted }) => (isAccepted ? [] : name)) ?? []
  const warnings = isLow(funds) ? ['The account is low. Add INXT with `inxt account deposit`.'] : []
  if (takesVouchers)
    warnings.push(
      'The network pays through its first contract, where a few dishonest edges can take the daily maximum.',
    )
  else if (!contracts.hasTerms)
    warnings.push('The network has replaced its payment contract. Add its new profile.')
  if (!contracts.hasTerms) return warnings
  const when = takesVouchers ? ' when that contract ends' : ''
  if (edges.length === 0)
    warnings.push(`No edge may bill the account${when}. Choose edges with \`inxt account allow\`.`)
  else if (unaccepted.length > 0)
    warnings.push(`The account does not pay for ${unaccepted.join(', ')}. Use \`inxt account accept NAME\`.`)
  if (periodsPerDay * total(edges, ({ cap }) => cap) > funds.dailyMax)
    warnings.push(
      'The caps add up to more than the daily maximum, so one edge can take what others have earned.',
    )
  return warnings
}

async function show(account: OwnerAccount, options: { json: boolean }, transaction?: string): Promise<void> {
  const overview = await overviewOf(account)
  if (options.json)
    return printJson({ ...accountJson(overview), ...(transaction !== undefined && { transaction }) })
  const { payer, funds, terms, approvers, takesVouchers, now, names, edges } = overview
  const { balance, available, dailyMax, leaving, withdrawableAt } = funds
  const until = fundedUntil(funds, now)
  const taken = `at most ${amountText(dailyMax)} INXT a day; ${amountText(available)} INXT have accrued`
  const rows: [string, string][] = [
    ['account', payer],
    ['balance', `${amountText(balance, 'down')} INXT`],
    ['edges take', dailyMax + available === 0n ? 'nothing' : taken],
  ]
  if (until !== undefined)
    rows.push(['funded until', `${timeText(until)} UTC, even if edges take all they may`])
  if (withdrawableAt !== 0)
    rows.push(['withdrawal', `${amountText(leaving)} INXT from ${timeText(withdrawableAt)} UTC on`])
  if (takesVouchers && approvers !== undefined)
    rows.push([
      'approvers',
      `${approvers.needed} of these edges must sign a bill: ${approvers.keys.join(', ')}`,
    ])
  if (terms !== undefined) {
    const accepted =
      names?.flatMap(({ name, isAccepted }) => (isAccepted ? name : [])).join(', ') ?? 'unknown'
    rows.push(['terms from', `${timeText(terms.from)} UTC`], ['prices up to', pricesText(terms.pricesMax)])
    rows.push(['pays for', accepted || 'no name'])
  }
  for (const { entry, address, cap } of edges)
    rows.push([`entry ${entry}`, `${address ?? 'not registered'} may bill ${amountText(cap)} INXT a period`])
  if (terms?.dropped?.length) rows.push(['dropped', `entry ${terms.dropped.join(', ')}`])
  if (transaction !== undefined) rows.push(['transaction', transaction])
  const terminal = createTerminal()
  terminal.line()
  for (const [what, text] of rows) terminal.line(`  ${terminal.paint('dim', what.padEnd(14))}${text}`)
  for (const warning of warningsOf(overview)) terminal.line(`  ${terminal.paint('yellow', warning)}`)
  terminal.line()
}

/** Shows the cost, sends the transactions, and returns the hash of the first one. */
async function send(
  { chain }: OwnerAccount,
  wallet: Wallet,
  changes: readonly AccountChange[],
  options: SendingOptions,
): Promise<string | undefined> {
  if (changes.length === 0) return undefined
  const payment = createPayment({ wallet, token: chain.addresses.contracts.InxtToken.address })
  const expenses = await Promise.all(
    changes.map(async ({ title, spender, calls, inxt }) => {
      const data = await payment.paying(spender, calls, inxt)
      return { what: title, gas: await wallet.estimate({ to: spender.address, data }), inxt }
    }),
  )
  printDetails(changes, options)
  await confirmExpenses(wallet, expenses, options, await payment.balance())
  const terminal = options.json ? quiet : createTerminal()
  const sent: string[] = []
  for (const { title, spender, calls, inxt } of changes)
    sent.push((await terminal.step(title, () => payment.pay(spender, calls, async () => inxt))).transaction)
  return sent[0]
}

/** A contract cannot sign a permit, so it approves the amount in the same transaction. */
async function sendAsTeam(
  { chain, state: { payer: team } }: OwnerAccount,
  wallet: Wallet,
  changes: readonly AccountChange[],
  options: SendingOptions,
): Promise<string | undefined> {
  if (changes.length === 0) return undefined
  const token = chain.addresses.contracts.InxtToken.address
  const cost = total(changes, ({ inxt }) => inxt)
  await createPayment({ wallet: { ...wallet, address: team }, token }).requireFunds(cost)
  const calls = changes.flatMap(({ spender: { address: to }, calls, inxt }) => [
    ...(inxt > 0n ? [approvalCall(token, to, inxt)] : []),
    ...calls.map(data => ({ to, data })),
  ])
  printDetails(changes, options)
  const what = changes.map(({ title }) => title).join(', ')
  const step = { what, call: callAsTeam(team, ...calls), attempt: { isPayment: cost > 0n } }
  return (await sendSteps(wallet, [step], options))[0]!.transaction
}

function printDetails(changes: readonly AccountChange[], { json }: SendingOptions): void {
  const details = changes.flatMap(change => change.details ?? [])
  if (details.length > 0)
    createTerminal(json ? process.stderr : process.stdout).line(`\n  ${details.join('\n  ')}`)
}

async function change(options: SendingOptions & { team?: string }, plan: AccountPlan): Promise<void> {
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const payer =
    options.team === undefined ? wallet.address : await payingTeam(chain, options.team, wallet.address)
  const account = await OwnerAccount.read(chain, payer)
  const changes = [await plan(account)].flat()
  if (changes.length === 0 && !options.json) createTerminal().line('\n  Nothing needs to change.')
  const transaction = await (payer === wallet.address ? send : sendAsTeam)(account, wallet, changes, options)
  await show(await OwnerAccount.read(chain, payer), options, transaction)
}

function approversIn({ state }: OwnerAccount, { approvers }: RuleOptions): string[] | undefined {
  if (approvers !== undefined && !state.takesVouchers)
    printWarning(
      '--approvers has no effect on this network. `inxt account allow` names the edges that may bill.',
    )
  return approvers?.split(',').map(one => requireAddress(one.trim(), 'an address (--approvers)'))
}

const amountIn = (text: string | undefined): bigint | undefined =>
  text === undefined ? undefined : requireAmount(text)

export async function accountDeposit(text: string, options: SendingOptions & RuleOptions): Promise<void> {
  const [amount, dailyMax] = [requireAmount(text), amountIn(options.dailyMax)]
  await change(options, account => account.deposit(amount, dailyMax, approversIn(account, options)))
}

export async function accountSet(options: SendingOptions & RuleOptions): Promise<void> {
  const dailyMax = amountIn(options.dailyMax)
  if (dailyMax === undefined && options.approvers === undefined)
    throw new Fault('input/invalid', 'There is nothing to set.', { hint: 'Use --daily-max.' })
  await change(options, account => account.setRules(dailyMax, approversIn(account, options)))
}

/** Announces a withdrawal, or takes the one that is due. */
export async function accountWithdraw(
  text: string | undefined,
  options: SendingOptions & { cancel: boolean },
): Promise<void> {
  const amount = amountIn(text)
  await change(options, account => (options.cancel ? account.cancelWithdrawal() : account.withdraw(amount)))
}

interface AllowOptions extends SendingOptions {
  cap?: string
  count: number
  priceMax?: string
  scoreMin: string
  arrears: boolean
  keep: boolean
}

export async function accountAllow(named: string[], options: AllowOptions): Promise<void> {
  const { count, arrears: hasArrears, keep: isKeeping } = options
  if (!/^(0(\.\d+)?|1(\.0+)?)$/.test(options.scoreMin))
    throw new Fault(
      'input/invalid',
      `--score-min: ${JSON.stringify(options.scoreMin)} is not a number from 0 to 1`,
    )
  if (isKeeping && options.priceMax !== undefined)
    throw new Fault(
      'input/invalid',
      '--keep leaves the highest prices as they are, so it takes no --price-max.',
    )
  const pricesMax = parsePrices(options.priceMax ?? '', '--price-max')
  const cap = amountIn(options.cap)
  const scoreMin = Number(options.scoreMin)
  await change(options, account =>
    account.allow({ named, cap, count, pricesMax, scoreMin, hasArrears, isKeeping }),
  )
}

export async function accountDrop(named: string[], options: SendingOptions): Promise<void> {
  await change(options, account => account.drop(named))
}

export async function accountAccept(names: string[], options: SendingOptions): Promise<void> {
  const labels = await Promise.all(names.map(name => siteLabel(name)))
  await change(options, account => account.accept(labels))
}

export async function accountShow(
  address: string | undefined,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  await using chain = await openChainFor(options)
  const payer =
    address === undefined
      ? ((await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address)
      : requireAddress(address, 'an address')
  await show(await OwnerAccount.read(chain, payer.toLowerCase()), options)
}

function printReview({ edges, expectedUntil }: Review): void {
  const terminal = createTerminal()
  terminal.line(edges.length === 0 ? '\n  No edge may bill the account.\n' : '')
  if (edges.length === 0) return
  terminal.table(
    ['entry', 'edge', 'cap, INXT', 'last week', 'of it traffic', 'not collected', ''],
    edges.map(({ entry, address = '', cap, week, traffic, due, failure, problems }) => [
      `${entry}`,
      address,
      cap === 0n ? 'dropped' : amountText(cap),
      ...[week, traffic, due].map(wei => (failure === undefined ? amountText(wei) : '')),
      terminal.paint(
        'yellow',
        [...problems, ...(failure === undefined || address === '' ? [] : [`no statement: ${failure}`])].join(
          '; ',
        ),
      ),
    ]),
  )
  if (expectedUntil !== undefined)
    terminal.line(`\n  If this use continues, the balance lasts until ${timeText(expectedUntil)} UTC.`)
  terminal.line()
}

export async function accountReview(
  options: SendingOptions & { factor: number; drop: boolean },
): Promise<void> {
  if (options.factor < 2)
    throw new Fault('input/invalid', `--factor ${options.factor}: it must be at least 2`)
  // The encrypted channel takes long to load, and the other commands do not need it.
  const { reviewEdges } = await import('../../client/payments/review-edges.ts')
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const account = await OwnerAccount.read(chain, wallet.address)
  const review = await reviewEdges(account, wallet, options.factor)
  if (!options.json) printReview(review)
  const dropped = review.edges.flatMap(({ entry, cap, problems }) =>
    options.drop && cap > 0n && problems.length > 0 ? entry : [],
  )
  if (dropped.length > 0) await send(account, wallet, [await account.drop(dropped.map(String))], options)
  if (!options.json) return
  printJson({
    edges: review.edges.map(
      ({ entry, address = null, cap, week, traffic, due, failure = null, problems }) => {
        const amounts = { capWei: `${cap}`, weekWei: `${week}`, trafficWei: `${traffic}`, dueWei: `${due}` }
        return { entry, address, ...amounts, failure, problems }
      },
    ),
    expectedUntil: isoText(review.expectedUntil),
    dropped,
  })
}
