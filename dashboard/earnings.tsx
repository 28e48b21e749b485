// What one edge earned: collected and due, by day, site and service, what others say of it, and what its operator
// should look at.

import { useMemo, useState } from 'preact/hooks'
import type { WhyResponse } from '../base/api/edge.ts'
import type { EdgeOverview } from '../client/dashboard/edge-summaries.ts'
import type { EarningsOverview } from '../client/dashboard/payment-sums.ts'
import { alertsOf, type Reputation } from './alerts.ts'
import { Figures } from './figure-row.tsx'
import { inxtText } from './format-amounts.ts'
import { bytesText, durationText, timeText } from './format-text.ts'
import { UseByDay } from './use-by-day.tsx'
import { useAnswer } from './use-polling.tsx'
import { ActionSteps, useAction } from './wallet/action.tsx'
import { useVisitor } from './wallet/visitor.tsx'

export function Earnings({ edges }: { readonly edges: readonly EdgeOverview[] }) {
  const { visitor } = useVisitor()
  const [chosen, choose] = useState<string>()
  const [round, setRound] = useState(0)
  const own = visitor?.edges ?? []
  const address = chosen ?? own[0] ?? edges[0]?.address
  const query = address && `edge=${address}`
  const { answer, problem } = useAnswer<EarningsOverview>('/earnings', query, round)
  const earnings = answer?.address === address ? answer : undefined
  // Edges explain answers for sites, and say there what they know of each other.
  const site = earnings?.days.at(-1)?.site
  const why = useAnswer<WhyResponse>('/why', site && `name=${site}`).answer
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
        {earnings && <Alerts edge={edge} edges={edges} earnings={earnings} reputation={reputation} />}
        {earnings && <Summary earnings={earnings} />}
        {earnings && address && own.includes(address) && (
          <Claim edge={address} dueWei={earnings.dueWei} onClaim={() => setRound(round + 1)} />
        )}
        {!earnings && !problem && <p class="none">Reading the reports of the edges…</p>}
      </section>
      {earnings && (
        <>
          <section class="wide">
            <h2>Earned by day, site and service</h2>
            <Days earnings={earnings} />
          </section>
          <section>
            <h2>Payments</h2>
            <Payments earnings={earnings} />
          </section>
          <section>
            <h2>Reputation</h2>
            <Evidence earnings={earnings} reputation={reputation} />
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
  readonly earnings: EarningsOverview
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
  readonly dueWei: string
  readonly onClaim: () => void
}

function Claim({ edge, dueWei, onClaim }: ClaimProps) {
  const action = useAction()
  const [claimed, setClaimed] = useState<number>()
  const claim = async (): Promise<void> => {
    const result = await action.run<{ claims: number }>('claim-earnings', { edge })
    setClaimed(result?.claims)
    if (result !== undefined) onClaim()
  }
  return (
    <>
      <p class="buttons">
        <button type="button" class="main" disabled={action.isRunning || dueWei === '0'} onClick={claim}>
          Collect earnings
        </button>
        <span class="soft">The network fee is for about 90,000 gas.</span>
      </p>
      <ActionSteps action={action} />
      {claimed === 0 && (
        <p role="status">Nothing can be collected yet: earnings are due one period after the visits.</p>
      )}
    </>
  )
}

function Summary({ earnings }: { readonly earnings: EarningsOverview }) {
  const { dueWei, lostWei, paidWei, monthWei } = earnings
  return (
    <>
      <Figures
        rows={[
          ['To collect', `${inxtText(dueWei)} INXT`, 'by the owner of the edge'],
          ['Collected', `${inxtText(paidWei)} INXT`, 'after the burned share'],
          ['Forecast for 30 days', `${inxtText(monthWei)} INXT`, 'if use stays as it is'],
        ]}
      />
      {lostWei !== '0' && (
        <p class="soft">Owners without an account used {inxtText(lostWei)} INXT more, which nobody pays.</p>
      )}
    </>
  )
}

function Days({ earnings: { address, days } }: { readonly earnings: EarningsOverview }) {
  const whose = useMemo(() => ({ edge: address }), [address])
  if (days.length === 0) return <p class="none">This edge has earned nothing in the last 30 days.</p>
  return <UseByDay rows={days} label="INXT earned on each of the last 30 days" whose={whose} />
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
          <tr key={start}>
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

type EvidenceProps = Pick<AlertsProps, 'earnings' | 'reputation'>

function Evidence({ earnings: { seen, verified }, reputation }: EvidenceProps) {
  return (
    <>
      <Figures
        rows={[
          [
            'Score',
            reputation === undefined ? 'unknown' : reputation.score.toFixed(2),
            'of 1, by other edges',
          ],
          [
            'Availability',
            seen.of === 0 ? 'unknown' : `${Math.floor((100 * seen.periods) / seen.of)} %`,
            'of the last week, by other edges',
          ],
          ['Data verified by', `${verified.by} of ${verified.of}`, 'other edges, in the last period'],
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
