// Recomputes all payments to edges from the public reports, with the rules that the approvers apply.

import { withoutBonus } from '../../registry-contract/payments/calculate-earnings.ts'
import {
  paymentContracts,
  paymentsOn,
  readTerms,
} from '../../registry-contract/payments/io/payment-contract.ts'
import { readEdgeEntry } from '../../registry-contract/payments/io/read-payments.ts'
import { listEdges } from '../registry-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { fetchEarnings } from './usage-reports.ts'

export interface VerifiedPayment {
  /** It is null for an edge that is no longer registered. */
  readonly peerKey: string | null
  readonly address: string | null
  /** The payment covers this span, in seconds since the epoch. */
  readonly epoch: { readonly start: number; readonly end: number }
  /** The edge billed this amount, in INXT wei. */
  readonly claimed: bigint
  /** This amount follows from the reports. */
  readonly recomputed: bigint
}

/** Returns the oldest payment first. Faults: chain/*, and net/unreachable if no edge answers. */
export async function verifyPayments(chain: OpenChain): Promise<VerifiedPayment[]> {
  const { reader, rpc, addresses } = chain
  const [terms, payments, edges] = await Promise.all([
    readTerms(reader, paymentContracts(addresses)),
    paymentsOn(rpc, addresses),
    listEdges(chain),
  ])
  if (payments.length === 0) return []
  const registry = addresses.contracts.EdgeRegistry.address
  const byEntry = new Map(
    await Promise.all(
      edges.map(async edge => {
        const { entry } = await readEdgeEntry(rpc, registry, edge.peerKey, edge.owner)
        return [entry, edge] as const
      }),
    ),
  )
  const endpoints = edges.flatMap(({ addresses: [address], httpPort }) =>
    address === undefined ? [] : [{ address, httpPort }],
  )
  const from = Math.min(...payments.map(({ start }) => start))
  const until = Math.max(...payments.map(({ end }) => end))
  const { earnings } = await fetchEarnings(endpoints, terms, from, until)
  return payments.map(({ entry, start, end, charges }) => {
    const edge = byEntry.get(entry)
    const payers = new Set(charges.map(({ payer }) => payer))
    const own = earnings.filter(
      one => one.peerKey === edge?.peerKey && payers.has(one.payer) && one.start >= start && one.start < end,
    )
    const claimed = charges.reduce((sum, { amount, unpaid }) => sum + amount + unpaid, 0n)
    const [whole, plain] = [own, own.map(withoutBonus)].map(all =>
      all.reduce((sum, { amount }) => sum + amount, 0n),
    )
    return {
      peerKey: edge?.peerKey ?? null,
      address: edge?.addresses[0] ?? null,
      epoch: { start, end },
      claimed,
      // Edges of earlier versions know no bonus, and `--no-bonus` leaves it out.
      recomputed: claimed === plain ? plain : whole!,
    }
  })
}
