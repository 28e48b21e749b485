// `inxt earnings`: what an edge earned and was not paid yet, its payment by hand, and the check of bills.

import { amountText } from '../../../base/text/token-amount.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import type { PrintOptions } from '../../../cli/print-transactions.ts'
import { chainRequestFor } from '../../../cli/request-for.ts'
import { createTerminal, noticeTerminal, printJson, type Terminal } from '../../../cli/terminal.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../../client/server/usual-paths.ts'
import { total } from '../../../registry-contract/payments/bills.ts'
import type { Owed } from '../client/claims.ts'
import { claimEarnings, type Earnings, type EarningsRequest, readEarnings } from '../client/earnings.ts'
import { timeText } from '../client/owner-account.ts'

type EarningsOptions = EdgeOptions & PrintOptions & { json: boolean; bonus?: boolean }

async function earningsRequest(options: EarningsOptions & { yes?: boolean }): Promise<EarningsRequest> {
  const { data, settings } = await edgeSettings(withUsualPaths(options))
  const { json, yes = false, bonus: hasBonus } = options
  return {
    ...(await chainRequestFor({
      ...edgeAccount(data, settings),
      print: options.print,
      account: options.account,
      json,
      yes,
    })),
    data,
    hasBonus,
  }
}

function spanOf(dues: readonly Owed[]): { start: number; end: number } {
  return {
    start: dues.reduce((start, { bills }) => Math.min(start, bills[0]!.start), Number.MAX_SAFE_INTEGER),
    end: dues.reduce((end, { bills }) => Math.max(end, bills.at(-1)!.end), 0),
  }
}

function claimJson(dues: readonly Owed[]): object {
  return {
    epoch: spanOf(dues),
    earnedWei: `${total(dues, ({ amount }) => amount)}`,
    payableWei: `${total(dues, ({ payable }) => payable)}`,
    bills: dues.map(({ payer, amount }) => ({ payer, wei: `${amount}` })),
    uses: dues
      .flatMap(({ charges }) => charges)
      .flatMap(({ uses, payer, start: period }) =>
        uses.map(({ cost, ...use }) => ({ period, payer, ...use, wei: `${cost}` })),
      ),
  }
}

function printUnpaid(terminal: Terminal, { dues, uncovered }: Earnings): void {
  if (dues.length === 0) terminal.line('\n  Nothing is due. A period can be billed shortly after its end.')
  else {
    terminal.line()
    terminal.table(
      ['account', 'from', 'to (UTC)', 'earned, INXT', 'payable now'],
      dues.map(due => [
        due.payer,
        ...Object.values(spanOf([due])).map(timeText),
        amountText(due.amount, 'down'),
        amountText(due.payable, 'down'),
      ]),
    )
  }
  const uses = dues.flatMap(({ charges }) => charges.flatMap(charge => charge.uses))
  const sums = Map.groupBy(uses, ({ site, service, unit }) => `${site} ${service} ${unit}`)
  if (sums.size > 0) {
    terminal.line()
    terminal.table(
      ['site', 'service', 'unit', 'amount', 'INXT'],
      [...sums.values()].map(group => [
        group[0]!.site,
        group[0]!.service,
        group[0]!.unit,
        group.reduce((sum, { amount }) => sum + amount, 0).toLocaleString('en'),
        amountText(
          total(group, ({ cost }) => cost),
          'down',
        ),
      ]),
    )
  }
  if (amountText(uncovered, 'down') !== '0')
    terminal.line(`\n  No terms of an owner cover further use worth ${amountText(uncovered, 'down')} INXT.`)
  terminal.line()
}

export async function earningsShow(options: EarningsOptions): Promise<void> {
  const unpaid = await readEarnings(await earningsRequest(options))
  if (!options.json) return printUnpaid(createTerminal(), unpaid)
  const { peerKey, dues, uncovered } = unpaid
  printJson({
    peerKey,
    unpaidByOthersWei: `${uncovered}`,
    claims: dues.length === 0 ? [] : [claimJson(dues)],
  })
}

export async function earningsClaim(options: EarningsOptions & { yes: boolean }): Promise<void> {
  const output = noticeTerminal(options)
  const { before, collected } = await claimEarnings({
    ...(await earningsRequest(options)),
    onDetails: lines => output.line(`\n  ${lines.join('\n  ')}`),
  })
  if (options.json)
    printJson(collected.map(claim => ({ ...claimJson(claim.dues), transaction: claim.transaction })))
  else if (collected.length === 0) printUnpaid(output, before)
  else output.line()
}

/** Exits with 1 if a bill differs from its statement, otherwise with 2 if a statement or a bill may be missing. */
export async function earningsVerify(options: AccountOptions & { json: boolean }): Promise<void> {
  const { checkBills } = await import('../client/verify-bills.ts')
  const isWalletOptional = !(options.wallet ?? options.passphraseFile ?? options.account)
  const bills = await checkBills({ ...(await chainRequestFor(options)), isWalletOptional })
  if (bills.some(({ unchecked }) => unchecked === 'no statement')) process.exitCode = 2
  if (bills.some(({ amount, recomputed = amount }) => amount !== recomputed)) process.exitCode = 1
  if (options.json)
    return printJson(
      bills.map(({ edge, payer, start, end, amount, recomputed, unchecked }) => ({
        peerKey: edge?.peerKey ?? null,
        address: edge?.address ?? null,
        payer,
        epoch: { start, end },
        claimed: `${amount}`,
        recomputed: recomputed?.toString() ?? null,
        unchecked,
      })),
    )
  const terminal = createTerminal()
  if (bills.length === 0) return terminal.line('\n  No recent bill was found.\n')
  terminal.line()
  terminal.table(
    ['edge', 'from', 'to (UTC)', 'claimed, INXT', 'recomputed', ''],
    bills.map(({ edge, entry, start, end, amount, recomputed, unchecked }) => [
      edge?.address ?? `entry ${entry}`,
      timeText(start),
      timeText(end),
      amountText(amount, 'down'),
      ...(recomputed === undefined
        ? ['', terminal.paint('yellow', `not checked: ${unchecked}`)]
        : [
            amountText(recomputed, 'down'),
            amount === recomputed ? terminal.paint('green', 'equal') : terminal.paint('red', 'different'),
          ]),
    ]),
  )
  terminal.line()
}
