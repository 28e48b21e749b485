// What one edge earned: collected and due, by day, site and service, what others say of it, and what its operator
// should look at.

import { useState } from 'preact/hooks'
import type { WhyResponse } from '../base/api/edge.ts'
import type { EdgeOverview, NetworkOverview } from '../client/dashboard/edge-summaries.ts'
import type { EarningsDetails, EarningsOverview } from '../client/dashboard/payment-sums.ts'
import { alertsOf, type Reputation } from './alerts.ts'
import { Figures } from './figure-row.tsx'
import { inxtText } from './format-amounts.ts'
import { bytesText, durationText, timeText } from './format-text.ts'
import { UseByDay } from './use-by-day.tsx'
import { useAnswer } from './use-polling.tsx'
import { ActionSteps, useAction } from './wallet/action.tsx'
import { useVisitor } from './wallet/visitor.tsx'

export function Earnings({ edges, suffix }: NetworkOverview) {
  const { visitor } = useVisitor()
  const [chosen, choose] = useState<string>()
  const [round, setRound] = useState(0)
  const [read, setRead] = useState<EarningsDetails>()
  const own = visitor?.edges ?? []
  const address = chosen ?? own[0] ?? edges[0]?.address
  const query = address && `edge=${address}`
  const { answer, problem } = useAnswer<EarningsOverview>('/earnings', query, round)
  const earnings = answer?.address === address ? answer : undefined
  const details = read?.address === address ? read : undefined
  const onRead = (next: EarningsDetails): void => {
    setRead(next)
    setRound(round + 1)
  }
  // The explanation of an answer says what an edge knows of the edges near a client. The suffix always has one.
  const why = useAnswer<WhyResponse>('/why', address && `name=${suffix}.&client=${address}`).answer
  const reputation = why?.candidates.find(one => one.address === address)?.reputation
  const edge = edges.find(one => one.address === address)
  return (
    <div class="grid">
      <section class="wide">
        <form>
          <label>
            Edge
            <select value={address} onChange={event => choose(event.currentTarget.value)}>
              {edges.map(one => (
                <option key={one.address} value={one.address}>
                  {one.number}, {one.address}
                  {own.includes(one.address) && ' (yours)'}
                </option>
              ))}
            </select>
          </label>
        </form>
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {earnings && <Alerts edge={edge} edges={edges} earnings={details} reputation={reputation} />}
        {earnings && <Summary paidWei={earnings.paidWei} details={details} />}
        {earnings && address && own.includes(address) && <Claim edge={address} onRead={onRead} />}
        {!earnings && !problem && <p class="none">Reading the bills of the edge…</p>}
      </section>
      {earnings && (
        <>
          {details && (
            <section class="wide">
              <h2>Earned by day, site and service</h2>
              <Days days={details.days} />
            </section>
          )}
          <section>
            <h2>Payments</h2>
            <Payments earnings={earnings} />
          </section>
          <section>
            <h2>Reputation</h2>
            <Evidence reputation={reputation} />
            {edge?.report && <Machine report={edge.report} />}
          </section>
        </>
      )}
    </div>
  )
}

interface AlertsProps {
  readonly edge: EdgeOverview | undefined
  readonly edges: readonly EdgeOverview[]
  readonly earnings: EarningsDetails | undefined
  readonly reputation: Reputation | undefined
}

function Alerts({ edge, edges, earnings, reputation }: AlertsProps) {
  const others = edges.filter(one => one !== edge)
  const alerts = alertsOf({ edge, others, earnings, reputation, now: Date.now() })
  if (alerts.length === 0) return null
  return (
    <ul class="alerts" aria-label="Alerts">
      {alerts.map(text => (
        <li key={text}>{text}</li>
      ))}
    </ul>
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
        <span class="soft">The edge also collects by itself, when that is worth the gas.</span>
      </p>
      <ActionSteps action={action} />
      {isEmpty && (
        <p role="status">Nothing can be collected now. A period can be billed shortly after its end.</p>
      )}
    </>
  )
}

function Summary({
  paidWei,
  details,
}: {
  readonly paidWei: string
  readonly details: EarningsDetails | undefined
}) {
  const shown = (wei: string | undefined): string => (wei === undefined ? 'private' : `${inxtText(wei)} INXT`)
  return (
    <>
      <Figures
        rows={[
          ['To collect', shown(details?.dueWei), 'by the operator of the edge'],
          ['Collected', shown(paidWei), 'after the burned share'],
          [
            'Forecast for 30 days',
            shown(details?.monthWei),
            'before the burned share, if use stays as it is',
          ],
        ]}
      />
      {details && details.lostWei !== '0' && (
        <p class="soft">No terms of an owner cover further use worth {inxtText(details.lostWei)} INXT.</p>
      )}
    </>
  )
}

function Days({ days }: Pick<EarningsDetails, 'days'>) {
  if (days.length === 0) return <p class="none">This edge has earned nothing in the last 30 days.</p>
  return <UseByDay rows={days} label="INXT earned on each of the last 30 days" />
}

function Payments({ earnings: { payments } }: { readonly earnings: EarningsOverview }) {
  if (payments.length === 0) return <p class="none">Nothing was collected yet.</p>
  return (
    <table>
      <thead>
        <tr>
          <th>From</th>
          <th>To</th>
          <th class="number">INXT</th>
        </tr>
      </thead>
      <tbody>
        {payments.map(({ start, end, wei }) => (
          <tr key={`${start} ${end} ${wei}`}>
            <td>{timeText(start)}</td>
            <td>{timeText(end)}</td>
            <td class="number">{inxtText(wei)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

const evidenceTexts: Readonly<Record<string, string>> = {
  'verified-data': 'answers with the right data',
  'wrong-data': 'answers with wrong data',
  'no-answer': 'requests without an answer',
  refused: 'requests for data that the edge lacks',
  'reported-wrong-data': 'other edges report wrong data',
  'reported-no-answer': 'other edges report missing answers',
}

function Evidence({ reputation }: Pick<AlertsProps, 'reputation'>) {
  return (
    <>
      <Figures
        rows={[
          [
            'Score',
            reputation === undefined ? 'unknown' : reputation.score.toFixed(2),
            'of 1, by other edges',
          ],
        ]}
      />
      {reputation && reputation.evidence.length > 0 && (
        <ul class="files">
          {reputation.evidence.map(({ kind, count, at }) => (
            <li key={kind}>
              {Math.round(count).toLocaleString('en')} {evidenceTexts[kind] ?? kind}{' '}
              <span class="soft">last {timeText(at)}</span>
            </li>
          ))}
        </ul>
      )}
    </>
  )
}

function Machine({ report }: { readonly report: NonNullable<EdgeOverview['report']> }) {
  const { version, startedAt, memoryBytes, content, requests, queries } = report
  return (
    <Figures
      rows={[
        ['Version', version, `runs for ${durationText(Date.now() - startedAt)}`],
        ['Traffic', requests.toLocaleString('en'), `requests, ${queries.toLocaleString('en')} DNS queries`],
        [
          'Stored',
          bytesText(content.bytes),
          `of ${bytesText(content.bytesMax)}; memory ${bytesText(memoryBytes)}`,
        ],
      ]}
    />
  )
}
