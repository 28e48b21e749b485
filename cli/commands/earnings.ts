// `inxt earnings`: what an edge earned and was not paid yet, its payment, and the check of all payments by everybody.

import { toHex } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { amountText } from '../../base/text/token-amount.ts'
import {
  approvedClaim,
  type Claim,
  type Unpaid,
  unpaidEarnings,
} from '../../client/payments/claim-earnings.ts'
import { verifyPayments } from '../../client/payments/verify-payments.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { confirmExpenses } from '../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson, quiet, type Terminal } from '../terminal.ts'
import { identityIn } from './edge/leave.ts'

type EarningsOptions = EdgeOptions & { json: boolean; bonus?: boolean }

const timeText = (seconds: number): string =>
  new Date(seconds * 1000).toISOString().slice(0, 16).replace('T', ' ')
const totalOf = ({ voucher }: Claim): bigint => voucher.bills.reduce((sum, { amount }) => sum + amount, 0n)

async function openEdge(options: EarningsOptions): Promise<{ chain: OpenChain; unpaid: Unpaid }> {
  const { data, settings } = await edgeSettings(options)
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  const chain = await openChainFor(edgeAccount(data, settings, options))
  const now = Math.max(await chain.reader.now(), Math.floor(realClock.now() / 1000))
  return { chain, unpaid: await unpaidEarnings(chain, peerKey, now, options.bonus) }
}

function claimJson(claim: Claim): object {
  const { voucher, payable, approvers } = claim
  const { start, end, bills } = voucher
  return {
    epoch: { start, end },
    earnedWei: `${totalOf(claim)}`,
    payableWei: `${payable}`,
    approvers,
    bills: bills.map(({ payer, amount }) => ({ payer, wei: `${amount}` })),
    uses: claim.earnings.flatMap(({ uses, payer, start: period, isConfirmed }) =>
      uses.map(({ cost, site, service, unit, amount }) => {
        return { period, payer, site, service, unit, amount, wei: `${cost}`, isConfirmed }
      }),
    ),
  }
}

function printUnpaid(terminal: Terminal, { claims, lost }: Unpaid): void {
  if (claims.length === 0)
    terminal.line('\n  Nothing is due. Each period is paid after the next one has ended.')
  else {
    terminal.line()
    terminal.table(
      ['from', 'to (UTC)', 'accounts', 'earned, INXT', 'payable now'],
      claims.map(claim => [
        timeText(claim.voucher.start),
        timeText(claim.voucher.end),
        `${claim.voucher.bills.length}`,
        amountText(totalOf(claim), 'down'),
        amountText(claim.payable, 'down'),
      ]),
    )
  }
  const uses = claims.flatMap(({ earnings }) => earnings.flatMap(earning => earning.uses))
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
          group.reduce((sum, { cost }) => sum + cost, 0n),
          'down',
        ),
      ]),
    )
  }
  if (amountText(lost, 'down') !== '0')
    terminal.line(`\n  Owners without an account used services worth ${amountText(lost, 'down')} INXT.`)
  terminal.line()
}

export async function earningsShow(options: EarningsOptions): Promise<void> {
  const { chain, unpaid } = await openEdge(options)
  await using _ = chain
  if (options.json)
    return printJson({
      peerKey: unpaid.peerKey,
      unpaidByOthersWei: `${unpaid.lost}`,
      claims: unpaid.claims.map(claimJson),
    })
  printUnpaid(createTerminal(), unpaid)
}

export async function earningsClaim(options: EarningsOptions & { yes: boolean }): Promise<void> {
  const { chain, unpaid } = await openEdge(options)
  await using _ = chain
  const output = createTerminal(options.json ? process.stderr : process.stdout)
  if (unpaid.claims.length === 0) {
    if (options.json) return printJson([])
    return printUnpaid(output, unpaid)
  }
  const wallet = await chain.openWallet()
  const terminal = options.json ? quiet : createTerminal()
  const calls = await terminal.step('vouchers approved', () =>
    Promise.all(unpaid.claims.map(claim => approvedClaim(chain, unpaid, claim, wallet))),
  )
  const missing = unpaid.claims.reduce((sum, claim) => sum + totalOf(claim) - claim.payable, 0n)
  if (missing > 0n)
    output.line(
      `  Accounts cannot pay ${amountText(missing)} INXT of it now. A claim gives them up: wait if they may be funded.`,
    )
  const gas = await Promise.all(calls.map(call => wallet.estimate(call)))
  const expenses = unpaid.claims.map((claim, i) => {
    const what = `collect ${amountText(claim.payable, 'down')} INXT`
    return { what, gas: gas[i]!, bytes: calls[i]!.data.length / 2, inxt: 0n }
  })
  wallet.print?.(calls)
  await confirmExpenses(wallet, expenses, options)
  const paid: object[] = []
  for (const [i, call] of calls.entries()) {
    const { transaction } = await terminal.step(expenses[i]!.what, () => wallet.send(call))
    paid.push({ ...claimJson(unpaid.claims[i]!), transaction })
  }
  if (options.json) return printJson(paid)
  terminal.line()
}

/** Ends with exit code 1 if a payment differs from the reports. */
export async function earningsVerify(options: AccountOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const payments = await verifyPayments(chain)
  const isRight = payments.every(({ claimed, recomputed }) => claimed === recomputed)
  if (!isRight) process.exitCode = 1
  if (options.json)
    return printJson(
      payments.map(({ claimed, recomputed, ...rest }) => ({
        ...rest,
        claimed: `${claimed}`,
        recomputed: `${recomputed}`,
      })),
    )
  const terminal = createTerminal()
  if (payments.length === 0) return terminal.line('\n  No edge was paid yet.\n')
  terminal.line()
  terminal.table(
    ['edge', 'from', 'to (UTC)', 'claimed, INXT', 'recomputed', ''],
    payments.map(({ address, epoch, claimed, recomputed }) => [
      address ?? 'not registered',
      timeText(epoch.start),
      timeText(epoch.end),
      amountText(claimed, 'down'),
      amountText(recomputed, 'down'),
      claimed === recomputed ? terminal.paint('green', 'equal') : terminal.paint('red', 'different'),
    ]),
  )
  terminal.line()
}
