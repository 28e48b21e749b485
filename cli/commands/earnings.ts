// `inxt earnings`: what an edge earned and was not paid yet, its payment by hand, and the check of bills.
//
// The first two read the ledger in the edge's folder, so they also work while the edge is stopped.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { newestTime, timeText } from '../../client/payments/owner-account.ts'
import { inBatches } from '../../client/payments/paid-edges.ts'
import { listEdges } from '../../client/registry-from-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readDue } from '../../daemon/payments/billing.ts'
import { Ledger, ledgerFile, openLedgerFile } from '../../daemon/payments/io/ledger.ts'
import { claimsOf, type Due, total } from '../../registry-contract/payments/bills.ts'
import { type EntryOnChain, PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { confirmExpenses } from '../cost-confirmation.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson, printWarning, quiet, type Terminal } from '../terminal.ts'
import { identityIn } from './edge/leave.ts'

type EarningsOptions = EdgeOptions & { json: boolean; bonus?: boolean }

interface Unpaid {
  readonly edge: EntryOnChain
  readonly contracts: PaymentContracts
  readonly dues: readonly Due[]
  /** No terms cover this many INXT wei of the use. */
  readonly uncovered: bigint
}

async function readUnpaid(chain: OpenChain, data: string, hasBonus = true): Promise<Unpaid> {
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  const contracts = new PaymentContracts(chain)
  if (!existsSync(join(data, ledgerFile)))
    throw new Fault('config/unreadable', `${join(data, ledgerFile)}: there is no such file`, {
      hint: 'Start the edge. After a lost disk, it restores its ledger from other edges.',
    })
  using database = await openLedgerFile(data, {
    warn: (_: unknown, text?: string) => printWarning(`${text}`),
  })
  const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
  const ledger = new Ledger(database, time.periodS)
  ledger.importReports(peerKey)
  const owner = (await listEdges(chain)).find(one => one.peerKey === peerKey)?.owner ?? ledger.owner
  const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
  if (!edge?.entry) throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`)
  const all = await inBatches([...ledger.payers()], payer =>
    readDue({ ledger, contracts }, edge, payer, time, hasBonus),
  )
  const uncovered = total(all, ({ charges }) => total(charges, charge => charge.uncovered))
  return { edge, contracts, dues: all.filter(({ amount }) => amount > 0n), uncovered }
}

function spanOf(dues: readonly Due[]): { start: number; end: number } {
  return {
    start: dues.reduce((start, { bills }) => Math.min(start, bills[0]!.start), Number.MAX_SAFE_INTEGER),
    end: dues.reduce((end, { bills }) => Math.max(end, bills.at(-1)!.end), 0),
  }
}

/** `approvers` and `isConfirmed` remain for scripts of release 42b76520. */
function claimJson(dues: readonly Due[]): object {
  return {
    epoch: spanOf(dues),
    earnedWei: `${total(dues, ({ amount }) => amount)}`,
    payableWei: `${total(dues, ({ payable }) => payable)}`,
    approvers: { needed: 0, keys: [] },
    bills: dues.map(({ payer, amount }) => ({ payer, wei: `${amount}` })),
    uses: dues
      .flatMap(({ charges }) => charges)
      .flatMap(({ uses, payer, start: period }) =>
        uses.map(({ cost, ...use }) => ({ period, payer, ...use, wei: `${cost}`, isConfirmed: false })),
      ),
  }
}

function printUnpaid(terminal: Terminal, { dues, uncovered }: Unpaid): void {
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
  const { data, settings } = await edgeSettings(options)
  await using chain = await openChainFor(edgeAccount(data, settings, options))
  const unpaid = await readUnpaid(chain, data)
  const { edge, dues, uncovered } = unpaid
  if (!options.json) return printUnpaid(createTerminal(), unpaid)
  const claims = dues.length === 0 ? [] : [claimJson(dues)]
  printJson({ peerKey: edge.peerKey, unpaidByOthersWei: `${uncovered}`, claims })
}

export async function earningsClaim(options: EarningsOptions & { yes: boolean }): Promise<void> {
  const { data, settings } = await edgeSettings(options)
  await using chain = await openChainFor(edgeAccount(data, settings, options))
  const unpaid = await readUnpaid(chain, data, options.bonus)
  const { edge, contracts, dues } = unpaid
  if (!(await contracts.isOpen()))
    throw new Fault(
      'payment/refused',
      'The payment contract in chain.addresses does not accept bills of this edge now.',
      {
        hint: 'The network is changing its contract (docs/payments.md). The edge keeps its earnings for 90 days.',
      },
    )
  const output = createTerminal(options.json ? process.stderr : process.stdout)
  const claims = claimsOf(dues)
  if (claims.length === 0) return options.json ? printJson([]) : printUnpaid(output, unpaid)
  const missing = total(dues, ({ amount, payable }) => amount - payable)
  if (missing > 0n)
    output.line(`\n  Accounts cannot pay ${amountText(missing)} INXT now. That part stays due.`)
  const wallet = await chain.openWallet()
  const calls = claims.map(claim =>
    contracts.claimCall(
      edge,
      claim.flatMap(({ bills }) => bills),
    ),
  )
  const expenses = await Promise.all(
    calls.map(async (call, i) => {
      const what = `collect ${amountText(
        total(claims[i]!, ({ payable }) => payable),
        'down',
      )} INXT`
      return { what, gas: await wallet.estimate(call), bytes: call.data.length / 2, inxt: 0n }
    }),
  )
  wallet.print?.(calls)
  await confirmExpenses(wallet, expenses, options)
  const terminal = options.json ? quiet : createTerminal()
  const paid: object[] = []
  for (const [i, call] of calls.entries()) {
    const { transaction } = await terminal.step(expenses[i]!.what, () => wallet.send(call))
    paid.push({ ...claimJson(claims[i]!), transaction })
  }
  if (options.json) return printJson(paid)
  terminal.line()
}

/** Ends with exit code 1 if a bill differs from its statement, or has none. */
export async function earningsVerify(options: AccountOptions & { json: boolean }): Promise<void> {
  const { verifyBills } = await import('../../client/payments/review-edges.ts')
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  const bills = await verifyBills(chain, wallet)
  if (bills.some(({ amount, recomputed }) => amount !== recomputed)) process.exitCode = 1
  if (options.json)
    return printJson(
      bills.map(({ edge, payer, start, end, amount, recomputed }) => ({
        peerKey: edge?.peerKey ?? null,
        address: edge?.address ?? null,
        payer,
        epoch: { start, end },
        claimed: `${amount}`,
        recomputed: `${recomputed ?? 0n}`,
      })),
    )
  const terminal = createTerminal()
  if (bills.length === 0)
    return terminal.line(`\n  ${wallet.address} has neither sent nor received a recent bill.\n`)
  terminal.line()
  terminal.table(
    ['edge', 'from', 'to (UTC)', 'claimed, INXT', 'recomputed', ''],
    bills.map(({ edge, start, end, amount, recomputed }) => [
      edge?.address ?? 'not registered',
      timeText(start),
      timeText(end),
      amountText(amount, 'down'),
      recomputed === undefined ? 'no statement' : amountText(recomputed, 'down'),
      amount === recomputed ? terminal.paint('green', 'equal') : terminal.paint('red', 'different'),
    ]),
  )
  terminal.line()
}
