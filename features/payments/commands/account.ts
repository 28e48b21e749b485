// `inxt account`: the deposit from which the owner of sites pays edges, and the terms on which they may bill it.

import { Fault } from '../../../base/fault.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import type { SendingOptions } from '../../../cli/cost-confirmation.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { chainRequestFor } from '../../../cli/request-for.ts'
import { createTerminal, noticeTerminal, printJson, resultTerminal } from '../../../cli/terminal.ts'
import { omitEmpty } from '../../../client/operations/optional-lists.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { fundedUntil } from '../../../registry-contract/payments/funds.ts'
import { parsePrices, pricesText, pricesToJson } from '../../../registry-contract/payments/prices.ts'
import type { AccountState } from '../client/account-overview.ts'
import {
  acceptSites,
  allowEdges,
  type ChangedAccount,
  cancelWithdrawal,
  deposit,
  dropEdges,
  readAccount,
  reviewAccount,
  setAccountRules,
  withdraw,
} from '../client/account-requests.ts'
import { requireAmount, timeText } from '../client/owner-account.ts'
import type { Review } from '../client/review-edges.ts'
import type { AccountRequest } from '../client/send-changes.ts'

interface RuleOptions {
  dailyMax?: string
}

const isoText = (seconds: number | undefined): string | null =>
  seconds === undefined ? null : new Date(seconds * 1000).toISOString()

function accountJson({ payer, funds, terms, now, names, edges }: AccountState): object {
  const { balance, available, dailyMax, leaving, withdrawableAt } = funds
  return {
    address: payer,
    balanceWei: `${balance}`,
    availableWei: `${available}`,
    dailyMaxWei: `${dailyMax}`,
    fundedUntil: isoText(fundedUntil(funds, now)),
    withdrawal: withdrawableAt === 0 ? null : { wei: `${leaving}`, at: isoText(withdrawableAt) },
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

async function show(overview: AccountState, options: { json: boolean }, transaction?: string): Promise<void> {
  if (options.json)
    return printJson({
      ...accountJson(overview),
      warnings: overview.warnings,
      ...(transaction !== undefined && { transaction }),
    })
  const { payer, funds, terms, now, names, edges } = overview
  const { balance, available, dailyMax, leaving, withdrawableAt } = funds
  const until = fundedUntil(funds, now)
  const taken = `at most ${amountText(dailyMax)} INXT a day; ${amountText(available)} INXT have accrued`
  const rows: [string, string][] = [
    ['account', payer],
    ['balance', `${amountText(balance, 'down')} INXT`],
    ['edges take', dailyMax + available === 0n ? 'nothing' : taken],
  ]
  if (until !== undefined)
    rows.push(['funded until', `${timeText(until)} UTC, even if edges bill the maximum`])
  if (withdrawableAt !== 0)
    rows.push(['withdrawal', `${amountText(leaving)} INXT from ${timeText(withdrawableAt)} UTC on`])
  if (terms !== undefined) {
    const accepted =
      names?.flatMap(({ name, isAccepted }) => (isAccepted ? name : [])).join(', ') ?? 'unknown'
    rows.push(['terms from', `${timeText(terms.from)} UTC`], ['prices up to', pricesText(terms.pricesMax)])
    rows.push(['pays for', accepted || 'no name'])
  }
  for (const { entry, address, cap } of edges)
    rows.push([
      `entry ${entry}`,
      `${address ?? 'an edge that has left'} may bill ${amountText(cap)} INXT a period`,
    ])
  if (terms?.dropped?.length) rows.push(['dropped', `entry ${terms.dropped.join(', ')}`])
  if (transaction !== undefined) rows.push(['transaction', transaction])
  const terminal = createTerminal()
  terminal.line()
  for (const [what, text] of rows) terminal.line(`  ${terminal.paint('dim', what.padEnd(14))}${text}`)
  for (const warning of overview.warnings) terminal.line(`  ${terminal.paint('yellow', warning)}`)
  terminal.line()
}

async function requestOf(options: SendingOptions & { team?: string }): Promise<AccountRequest> {
  const onDetails = (lines: readonly string[]): void => {
    if (lines.length > 0) noticeTerminal(options).line(`\n  ${lines.join('\n  ')}`)
  }
  return { ...(await chainRequestFor(options)), team: options.team, onDetails }
}

async function change(
  options: SendingOptions,
  run: (request: AccountRequest) => Promise<ChangedAccount>,
): Promise<void> {
  const { transaction, ...state } = await run(await requestOf(options))
  if (transaction === undefined) resultTerminal(options).line('\n  Nothing needs to change.')
  await show(state, options, transaction)
}

const amountIn = (text: string | undefined): bigint | undefined =>
  text === undefined ? undefined : requireAmount(text)

export async function accountDeposit(text: string, options: SendingOptions & RuleOptions): Promise<void> {
  const amount = requireAmount(text)
  const dailyMax = amountIn(options.dailyMax)
  await change(options, request => deposit({ ...request, amount, dailyMax }))
}

export async function accountSet(options: SendingOptions & RuleOptions): Promise<void> {
  const dailyMax = amountIn(options.dailyMax)
  if (dailyMax === undefined)
    throw new Fault('input/invalid', 'There is nothing to set.', { hint: 'Use --daily-max.' })
  await change(options, request => setAccountRules({ ...request, dailyMax }))
}

/** Announces a withdrawal, or takes the one that is due. */
export async function accountWithdraw(
  text: string | undefined,
  options: SendingOptions & { cancel: boolean },
): Promise<void> {
  const amount = amountIn(text)
  await change(options, request =>
    options.cancel ? cancelWithdrawal(request) : withdraw({ ...request, amount }),
  )
}

interface AllowOptions extends SendingOptions {
  cap?: string
  count: number
  priceMax?: string
  scoreMin: string
  keep: boolean
  cover: boolean
}

export async function accountAllow(named: string[], options: AllowOptions): Promise<void> {
  const { count, keep: isKeeping } = options
  if (!/^(0(\.\d+)?|1(\.0+)?)$/.test(options.scoreMin))
    throw new Fault(
      'input/invalid',
      `--score-min: ${JSON.stringify(options.scoreMin)} is not a number from 0 to 1`,
    )
  if (isKeeping && options.priceMax !== undefined)
    throw new Fault(
      'input/invalid',
      '--keep leaves the highest prices as they are, so it cannot be used with --price-max.',
    )
  if (options.cover && (isKeeping || (options.cap ?? options.priceMax) !== undefined))
    throw new Fault('input/invalid', '--cover cannot be used with --cap, --price-max or --keep.')
  const pricesMax = parsePrices(options.priceMax ?? '', '--price-max')
  const cap = amountIn(options.cap)
  const scoreMin = Number(options.scoreMin)
  await change(options, request =>
    allowEdges({
      ...request,
      named: omitEmpty(named),
      cap,
      count,
      pricesMax,
      scoreMin,
      isKeeping,
      isCovering: options.cover,
    }),
  )
}

export async function accountDrop(named: string[], options: SendingOptions): Promise<void> {
  await change(options, request => dropEdges({ ...request, edges: named }))
}

export async function accountAccept(names: string[], options: SendingOptions): Promise<void> {
  const labels = await Promise.all(names.map(name => siteLabel(name)))
  await change(options, request => acceptSites({ ...request, sites: labels }))
}

export async function accountShow(
  address: string | undefined,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  await show(await readAccount({ ...(await chainRequestFor(options)), address }), options)
}

function printReview({ edges, debt, expectedUntil }: Review): void {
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
  if (debt > 0n) terminal.line(`\n  The account owes edges ${amountText(debt)} INXT more than it has.`)
  else if (expectedUntil !== undefined)
    terminal.line(`\n  If this use continues, the balance lasts until ${timeText(expectedUntil)} UTC.`)
  terminal.line()
}

export async function accountReview(
  options: SendingOptions & { factor: number; drop: boolean },
): Promise<void> {
  const { dropped, ...review } = await reviewAccount({
    ...(await requestOf(options)),
    factor: options.factor,
    drop: options.drop,
    onReview: options.json ? undefined : printReview,
  })
  if (!options.json) return
  printJson({
    edges: review.edges.map(
      ({ entry, address = null, cap, week, traffic, due, failure = null, problems }) => {
        const amounts = { capWei: `${cap}`, weekWei: `${week}`, trafficWei: `${traffic}`, dueWei: `${due}` }
        return { entry, address, ...amounts, failure, problems }
      },
    ),
    debtWei: `${review.debt}`,
    expectedUntil: isoText(review.expectedUntil),
    dropped,
  })
}
