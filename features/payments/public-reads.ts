// Reads accounts and earnings from an endpoint of the chain, for the dashboard as a site of the network.

import { withoutFault } from '../../base/fault.ts'
import { BillCount } from '../../registry-contract/payments/io/count-bills.ts'
import { billsIn, PaymentContracts } from '../../registry-contract/payments/io/read-payments.ts'
import { parseLogs } from '../../registry-contract/sync/parse-answers.ts'
import { PaymentOverviews, type PaymentSources } from './overviews/payment-overviews.ts'

type Sources = Omit<PaymentSources, 'bills'>

const logsMax = 100_000

export function reads(sources: Sources) {
  const payments = publicOverviews(sources)
  return {
    '/earnings': (query: URLSearchParams, nowS: number) => payments.earnings(query.get('edge') ?? '', nowS),
    async '/account'(query: URLSearchParams, nowS: number) {
      const address = (query.get('address') ?? '').toLowerCase()
      if (/^0x[0-9a-f]{40}$/.test(address)) return payments.account(address, nowS)
      throw new Error('Enter the address of an account: 0x and 40 hexadecimal digits.')
    },
  }
}

export function publicOverviews(sources: Sources): PaymentOverviews {
  const { rpc, addresses } = sources
  return new PaymentOverviews({
    ...sources,
    async bills(wanted, onMissing) {
      const { payer, since = 0 } = wanted
      const contracts = new PaymentContracts(sources)
      const count = new BillCount(rpc, contracts, Math.max(since, await contracts.billedSince()))
      await count.expect(payer === undefined ? [] : [payer])
      const oldestBlock = addresses.contracts.PaymentAccounts!.blockNumber
      const range = { fromBlock: `0x${oldestBlock.toString(16)}`, toBlock: 'latest' }
      const logsOf = async (filter: object) =>
        parseLogs(
          (await rpc.call('eth_getLogs', [{ ...filter, ...range }]).catch(withoutFault)) ?? [],
          logsMax,
        )
      const [events, bills] = await Promise.all([
        logsOf(contracts.accountFilter(payer)),
        logsOf(contracts.billFilter(payer)),
      ])
      // A page cannot list all accounts. An endpoint that omits old events also lacks those of the constructor.
      const hasAll = payer !== undefined || events[0]?.blockNumber === oldestBlock
      if (!hasAll || !(await count.isComplete({ events, bills, oldestBlock })))
        onMissing('Bills may be missing, because the Ethereum endpoint does not list all events.')
      return billsIn(bills, wanted)
    },
  })
}
