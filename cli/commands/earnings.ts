// `inxt earnings`: what an edge earned and was not paid yet, its payment by hand, and the check of bills.
//
// The first two read the ledger in the edge's folder, so they also work while the edge is stopped. Under the contract
// of release 42b76520, all three read the public reports of edges instead.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import {
  type Claim,
  type Owed,
  type Unpaid,
  unpaidByReports,
  unpaidOnTerms,
} from '../../client/payments/claims.ts'
import { newestTime, timeText } from '../../client/payments/owner-account.ts'
import { inBatches } from '../../client/payments/paid-edges.ts'
import type { VerifiedBill } from '../../client/payments/verify-bills.ts'
import { listEdges } from '../../client/registry-from-edges.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { total } from '../../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { readDue } from '../../services/payments/billing.ts'
import { Ledger, ledgerFile, openLedgerFile } from '../../services/payments/io/ledger.ts'
import { type AccountOptions, openChainFor } from '../open-chain.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson, printWarning, type Terminal } from '../terminal.ts'
import { identityIn } from './edge/leave.ts'
import { sendSteps } from './wallet/send-steps.ts'

type EarningsOptions = EdgeOptions & { json: boolean; bonus?: boolean }

interface EdgeEarnings extends Unpaid {
  readonly peerKey: string
  readonly takesVouchers: boolean
}

async function readUnpaid(chain: OpenChain, data: string, hasBonus = true): Promise<EdgeEarnings> {
  const peerKey = `0x${toHex((await identityIn(data)).publicKey)}`
  const contracts = new PaymentContracts(chain)
  const time = { now: await newestTime(chain), periodS: await contracts.periodS() }
  const registered = (await listEdges(chain)).find(one => one.peerKey === peerKey)?.owner
  const entryOf = async (owner: string | undefined) => {
    const edge = owner === undefined ? undefined : await contracts.entryOf(peerKey, owner)
    if (edge?.entry) return edge
    throw new Fault('input/invalid', `This edge is not registered: ${peerKey}.`)
  }
  if (await contracts.takesVouchers()) {
    const unpaid = await unpaidByReports(chain, contracts, await entryOf(registered), { ...time, hasBonus })
    return { ...unpaid, peerKey, takesVouchers: true }
  }
  if (!existsSync(join(data, ledgerFile)))
    throw new Fault('config/unreadable', `${join(data, ledgerFile)}: there is no such file`, {
      hint: 'Start the edge. After a lost disk, it restores its ledger from other edges.',
    })
  using database = await openLedgerFile(data, {
    warn: (_: unknown, text?: string) => printWarning(`${text}`),
  })
  const ledger = new Ledger(database, time.periodS)
  ledger.importReports(peerKey)
  const edge = await entryOf(registered ?? ledger.owner)
  const all = await inBatches([...ledger.payers()], payer =>
    readDue({ ledger, contracts }, edge, payer, time, hasBonus),
  )
  return { ...unpaidOnTerms(contracts, edge, all), peerKey, takesVouchers: false }
}

function spanOf(dues: readonly Owed[]): { start: number; end: number } {
  return {
    start: dues.reduce((start, { bills }) => Math.min(start, bills[0]!.start), Number.MAX_SAFE_INTEGER),
    end: dues.reduce((end, { bills }) => Math.max(end, bills.at(-1)!.end), 0),
  }
}

function claimJson({ dues, approvers = { needed: 0, keys: [] } }: Omit<Claim, 'prepare'>): object {
  return {
    epoch: spanOf(dues),
    earnedWei: `${total(dues, ({ amount }) => amount)}`,
    payableWei: `${total(dues, ({ payable }) => payable)}`,
    approvers,
    bills: dues.map(({ payer, amount }) => ({ payer, wei: `${amount}` })),
    uses: dues
      .flatMap(({ charges }) => charges)
      .flatMap(({ uses, payer, start: period, isConfirmed = false }) =>
        uses.map(({ cost, ...use }) => ({ period, payer, ...use, wei: `${cost}`, isConfirmed })),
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
  if (!options.json) return printUnpaid(createTerminal(), unpaid)
  const { peerKey, dues, uncovered, takesVouchers } = unpaid
  const claims = takesVouchers || dues.length === 0 ? unpaid.claims : [{ dues }]
  printJson({ peerKey, unpaidByOthersWei: `${uncovered}`, claims: claims.map(claimJson) })
}

/** A voucher that its approvers refuse does not hold up the others. It is named, and the exit code is 1. */
async function prepare(claims: readonly Claim[]) {
  const refusals: Fault[] = []
  const prepared = []
  for (const claim of claims)
    try {
      prepared.push({ ...claim, call: await claim.prepare() })
    } catch (error) {
      if (!isFault(error)) throw error
      refusals.push(error)
    }
  if (prepared.length === 0) throw refusals[0]
  for (const { message } of refusals) printWarning(`One voucher is not collected: ${message}`)
  if (refusals.length > 0) process.exitCode = 1
  return prepared
}

export async function earningsClaim(options: EarningsOptions & { yes: boolean }): Promise<void> {
  const { data, settings } = await edgeSettings(options)
  await using chain = await openChainFor(edgeAccount(data, settings, options))
  const unpaid = await readUnpaid(chain, data, options.bonus)
  const { dues, takesVouchers } = unpaid
  if (!takesVouchers && !(await new PaymentContracts(chain).isOpen()))
    throw new Fault('payment/refused', 'The payment contract in chain.addresses accepts no bills now.', {
      hint:
        'The network is changing its contract (docs/open-networks/payments.md). ' +
        'The edge keeps its earnings for 90 days.',
    })
  const output = createTerminal(options.json ? process.stderr : process.stdout)
  if (unpaid.claims.length === 0) return options.json ? printJson([]) : printUnpaid(output, unpaid)
  const missing = total(dues, ({ amount, payable }) => amount - payable)
  const fate = takesVouchers
    ? 'A claim gives that part up: wait if they may be funded.'
    : 'That part stays due.'
  if (missing > 0n) output.line(`\n  Accounts cannot pay ${amountText(missing)} INXT now. ${fate}`)
  const wallet = await chain.openWallet()
  const claims = await prepare(unpaid.claims)
  const steps = claims.map(({ call, dues: paid }) => {
    const payable = total(paid, due => due.payable)
    return { what: `collect ${amountText(payable, 'down')} INXT`, call }
  })
  const receipts = await sendSteps(wallet, steps, options)
  if (!options.json) return output.line()
  printJson(receipts.map(({ transaction }, i) => ({ ...claimJson(claims[i]!), transaction })))
}

/** Without a wallet, the bills are listed but not recomputed. */
async function checkedBills(chain: OpenChain, options: AccountOptions): Promise<VerifiedBill[]> {
  const { listBills, verifyBills, verifyVouchers } = await import('../../client/payments/verify-bills.ts')
  const contracts = new PaymentContracts(chain)
  if (await contracts.takesVouchers()) return verifyVouchers(chain, contracts)
  const wallet = await chain.openWallet().catch(error => {
    if (!isFault(error) || (options.wallet ?? options.passphraseFile ?? options.account)) throw error
    printWarning(
      `No bill is recomputed: the use behind it is private, and no wallet is open (${error.message}).`,
    )
  })
  return wallet ? verifyBills(chain, wallet) : listBills(chain, contracts)
}

/** The exit code is 1 if a bill differs from its statement, and otherwise 2 if an edge has not answered. */
export async function earningsVerify(options: AccountOptions & { json: boolean }): Promise<void> {
  await using chain = await openChainFor(options)
  const bills = await checkedBills(chain, options)
  if (bills.some(({ unchecked }) => unchecked === 'no statement')) process.exitCode = 2
  if (bills.some(({ amount, recomputed = amount }) => amount !== recomputed)) process.exitCode = 1
  if (options.json)
    return printJson(
      bills.map(({ edge, payer, start, end, amount, recomputed, unchecked }) => ({
        peerKey: edge?.peerKey ?? null,
        address: edge?.address ?? null,
        payer: payer || null,
        epoch: { start, end },
        claimed: `${amount}`,
        recomputed: recomputed?.toString() ?? null,
        unchecked,
      })),
    )
  const terminal = createTerminal()
  if (bills.length === 0) return terminal.line('\n  There is no recent bill to check.\n')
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
