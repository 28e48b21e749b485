// The sources of the payments that the dashboard shows, for its server: the reports of edges are checked there.

import { paymentsOn } from '../../registry-contract/payments/io/payment-contract.ts'
import { fetchReports } from '../payments/usage-reports.ts'
import { listEdges } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { PaymentOverviews } from './payment-overviews.ts'

/** The dashboard only shows the figures. Commands that pay or verify ask more edges. */
const askedMax = 2

export function openPaymentOverviews(chain: OpenChain): PaymentOverviews {
  const { rpc, addresses } = chain
  return new PaymentOverviews({
    rpc,
    addresses,
    registeredEdges: () => listEdges(chain),
    async reports(from, until) {
      const edges = (await listEdges(chain)).flatMap(({ addresses: [address], httpPort }) =>
        address === undefined ? [] : [{ address, httpPort }],
      )
      return fetchReports(edges.slice(0, askedMax), from, until)
    },
    paymentsTo: async entry => (await paymentsOn(rpc, addresses)).filter(payment => payment.entry === entry),
  })
}
