// What one edge earned: collected and due, by day, site and service. Use that nobody pays for is no earning.

import { useState } from 'preact/hooks'
import { Card, Heading, Table } from '../../../dashboard/page/controls/layout.tsx'
import { Empty, Loading, Problem, Warnings } from '../../../dashboard/page/controls/states.tsx'
import { Figures } from '../../../dashboard/page/figure-row.tsx'
import { inxtText } from '../../../dashboard/page/format-amounts.ts'
import { timeText } from '../../../dashboard/page/format-text.ts'
import { Health } from '../../../dashboard/page/network/edge-table.tsx'
import { useNetwork } from '../../../dashboard/page/network/network-state.tsx'
import { useAnswer, useRound } from '../../../dashboard/page/use-polling.tsx'
import { ActionSteps, useAction } from '../../../dashboard/page/wallet/action.tsx'
import { useVisitor } from '../../../dashboard/page/wallet/visitor.tsx'
import type { EarningsDetails, EarningsOverview } from '../overviews/payment-sums.ts'
import { UseByDay } from './use-by-day.tsx'

/** An edge collects by itself after 28 days. */
const collectMs = 30 * 86_400_000
const lateText =
  'The edge has not collected for a month. Check the ETH of its wallet: earnings expire after 90 days.'

export function Earnings() {
  const { edges } = useNetwork()
  const { visitor } = useVisitor()
  const [chosen, choose] = useState<string>()
  const [round, reload] = useRound()
  const [read, setRead] = useState<EarningsDetails>()
  const own = visitor?.edges ?? []
  const address = chosen ?? own[0] ?? edges[0]?.address
  const { answer, problem } = useAnswer<EarningsOverview>('/earnings', address && `edge=${address}`, round)
  const earnings = answer?.address === address ? answer : undefined
  const details = read?.address === address ? read : undefined
  const onRead = (next: EarningsDetails): void => {
    setRead(next)
    reload()
  }
  const edge = edges.find(one => one.address === address)
  const note = edge && (
    <>
      <Health edge={edge} edges={edges} /> <a href={`#network/${edge.address}`}>Health and reputation</a>
    </>
  )
  return (
    <>
      <Heading title="Earnings" note={note}>
        <select aria-label="Edge" value={address} onChange={event => choose(event.currentTarget.value)}>
          {edges.map(one => (
            <option key={one.address} value={one.address}>
              Edge {one.number}, {one.address}
              {own.includes(one.address) && ' (yours)'}
            </option>
          ))}
        </select>
      </Heading>
      <Problem text={problem} retry={reload} />
      {!earnings && !problem && <Loading text="Reading the bills of the edge…" />}
      {earnings && (
        <div class="grid">
          <section class="wide stack" aria-label="Sums">
            <Warnings
              texts={details?.dueSince && Date.now() - details.dueSince > collectMs ? [lateText] : []}
            />
            {earnings.missingBills && <p class="notice">{earnings.missingBills}</p>}
            <Summary paidWei={earnings.paidWei} details={details} />
            {own.includes(earnings.address) && (
              <Claim key={address} edge={earnings.address} onRead={onRead} />
            )}
          </section>
          {details && (
            <Card class="wide" title="Earned by day, site and service">
              <Days days={details.days} />
            </Card>
          )}
          <Card class="wide" title="Payments">
            <Payments earnings={earnings} />
          </Card>
        </div>
      )}
    </>
  )
}

interface ClaimProps {
  readonly edge: string
  readonly onRead: (details: EarningsDetails) => void
}

function Claim({ edge, onRead }: ClaimProps) {
  const action = useAction()
  const [isEmpty, setEmpty] = useState(false)
  const run = async (name: string): Promise<void> => {
    const result = await action.run<EarningsDetails & { claims: number }>(name, { edge })
    setEmpty(name === 'claim-earnings' && result?.claims === 0)
    if (result !== undefined) onRead(result)
  }
  return (
    <>
      <p class="buttons">
        <button type="button" class="main" disabled={action.isRunning} onClick={() => run('show-earnings')}>
          Show what is due
        </button>
        <button type="button" disabled={action.isRunning} onClick={() => run('claim-earnings')}>
          Collect earnings
        </button>
        <span class="soft">The edge also collects automatically, when that is worth the gas.</span>
      </p>
      <ActionSteps action={action} />
      {isEmpty && (
        <p role="status">Nothing can be collected now. A period can be billed shortly after its end.</p>
      )}
    </>
  )
}

type SummaryProps = Pick<EarningsOverview, 'paidWei'> & { readonly details: EarningsDetails | undefined }

function Summary({ paidWei, details }: SummaryProps) {
  const forecast = [
    'Forecast for 30 days',
    `${inxtText(details?.monthWei ?? '0')} INXT`,
    'of what owners pay, before the burned share',
  ] as const
  return (
    <>
      <Figures
        rows={[
          ['Collected', `${inxtText(paidWei)} INXT`, 'after the burned share'],
          [
            'To collect',
            details ? `${inxtText(details.dueWei)} INXT` : '–',
            !details && 'only its operator sees this',
          ],
          ...(details && details.monthWei !== '0' ? [forecast] : []),
        ]}
      />
      {details && details.lostWei !== '0' && (
        <p class="soft">
          Nobody pays for further use worth {inxtText(details.lostWei)} INXT, so it is not counted.
        </p>
      )}
    </>
  )
}

function Days({ days }: Pick<EarningsDetails, 'days'>) {
  const paid = days.filter(({ wei }) => wei !== '0')
  if (paid.length === 0) return <Empty title="This edge has earned nothing in the last 30 days" />
  return <UseByDay rows={paid} label="INXT earned on each of the last 30 days" />
}

function Payments({ earnings: { payments } }: { readonly earnings: EarningsOverview }) {
  return (
    <Table heads={['From', 'To', 'INXT:number']} empty="Nothing was collected yet">
      {payments.map(({ start, end, wei }) => (
        <tr key={`${start} ${end} ${wei}`}>
          <td>{timeText(start)}</td>
          <td>{timeText(end)}</td>
          <td class="number">{inxtText(wei)}</td>
        </tr>
      ))}
    </Table>
  )
}
