// One edge: its health, traffic, disk and reputation. Its operator also gets its deny list and further checks.

import type { WhyResponse } from '../../../base/api/edge.ts'
import { sizeText } from '../../../base/bytes.ts'
import { shareText } from '../../../base/text/share-text.ts'
import type { CheckResult } from '../../../client/checks/check-result.ts'
import { agoText, periodText } from '../../../client/operations/duration-text.ts'
import type { EdgeFigures } from '../../overviews/edge-summaries.ts'
import { Chart } from '../controls/chart.tsx'
import { Card, Facts, Heading } from '../controls/layout.tsx'
import { Checks } from '../controls/lists.tsx'
import { Empty, Loading } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { countText, numberText, rateText } from '../format-text.ts'
import { useAnswer } from '../use-polling.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { DenyList } from './deny-list.tsx'
import { checksOf, type Reputation } from './edge-checks.ts'
import { Health } from './edge-table.tsx'
import { useNetwork } from './network-state.tsx'

const evidenceTexts = new Map([
  ['verified-data', 'Answers with the right data'],
  ['wrong-data', 'Answers with wrong data'],
  ['no-answer', 'Requests without an answer'],
  ['refused', 'Requests for data that it lacks'],
  ['reported-wrong-data', 'Reports of wrong data'],
  ['reported-no-answer', 'Reports of missing answers'],
])

export function EdgePage({ address }: { readonly address: string }) {
  const { edges, suffix } = useNetwork()
  const isOwn = useVisitor().visitor?.servers.includes(address) === true
  const edge = edges.find(one => one.address === address)
  // `/why` reports the reputation of the edges near a client, and always has an answer for the suffix.
  const why = useAnswer<WhyResponse>('/why', edge && `name=${suffix}.&client=${address}`).answer
  const reputation = why?.candidates.find(one => one.address === address)?.reputation
  const heading = (
    <Heading
      title={`Edge ${address}`}
      above={['Network', '#network']}
      note={edge && <Health edge={edge} edges={edges} />}
    />
  )
  if (edge === undefined)
    return (
      <>
        {heading}
        <Empty title="The network has no edge at this address" />
      </>
    )
  const { report } = edge
  const checks = checksOf(edge, edges, reputation)
  return (
    <>
      {heading}
      <div class="grid">
        {report && (
          <section class="wide" aria-label="Figures">
            <Machine report={report} />
          </section>
        )}
        {isOwn ? (
          <Doctor address={address} known={checks} />
        ) : (
          <Card
            title="Health"
            note="Its operator sees the checks of the machine too, in a dashboard on that server."
          >
            <Checks checks={checks} />
          </Card>
        )}
        <div class="stack">
          {report && (
            <Card title="Traffic per second" note="The chart begins when this page opens.">
              <Load address={address} />
            </Card>
          )}
          <Card title="Reputation">
            <Evidence reputation={reputation} />
          </Card>
        </div>
        {isOwn && <DenyList server={address} />}
      </div>
    </>
  )
}

function Machine({ report }: { readonly report: EdgeFigures }) {
  const { version, startedAt, memoryBytes, content, requests, queries, sites, certificates, deniedSites } =
    report
  return (
    <Figures
      rows={[
        ['Requests', numberText(requests), `and ${numberText(queries)} DNS queries`],
        [
          'Disk',
          sizeText(content.bytes),
          `${shareText(content.bytes, content.bytesMax)} of ${sizeText(content.bytesMax)}`,
        ],
        [
          'Stored versions',
          numberText(sites),
          deniedSites > 0 && `${countText(deniedSites, 'site')} refused`,
        ],
        ['Certificates', numberText(certificates)],
        ['Memory', sizeText(memoryBytes)],
        ['Version', version, `runs for ${periodText(Date.now() - startedAt, 1)}`],
      ]}
    />
  )
}

/** `known` are the checks from the reports of the edges, which are newer than the checks of the machine. */
function Doctor({ address, known }: { readonly address: string; readonly known: readonly CheckResult[] }) {
  const doctor = useOperation('edge.check', { server: address }, { repeatMs: Infinity })
  const again = (
    <button type="button" onClick={doctor.reload}>
      Check again
    </button>
  )
  const ofMachine =
    doctor.result?.checks.filter(({ name }) => known.every(check => check.name !== name)) ?? []
  return (
    <Card title="Health" tools={again}>
      <Checks checks={[...known, ...ofMachine]} />
      <Read of={doctor} what="checks of the machine">
        {() => null}
      </Read>
    </Card>
  )
}

function Load({ address }: { readonly address: string }) {
  const points = useNetwork().history.flatMap(({ at, rates }) =>
    rates[address] ? [{ at, ...rates[address] }] : [],
  )
  if (points.length < 2) return <Loading text="Measuring…" />
  return (
    <Chart
      label="Requests and DNS queries per second"
      times={points.map(({ at }) => at)}
      valueText={rateText}
      series={[
        { label: 'Requests', colour: 'accent', values: points.map(({ requests }) => requests) },
        { label: 'DNS queries', colour: 'good', values: points.map(({ queries }) => queries) },
      ]}
    />
  )
}

function Evidence({ reputation }: { readonly reputation: Reputation | undefined }) {
  if (!reputation?.evidence.length)
    return <p class="none">No other edge has reported anything about it yet.</p>
  return (
    <Facts
      rows={[
        ['Score', `${reputation.score.toFixed(2)} of 1`],
        ...reputation.evidence.map(
          ({ kind, count, at }) =>
            [evidenceTexts.get(kind) ?? kind, `${numberText(count)}, the last ${agoText(at)}`] as const,
        ),
      ]}
    />
  )
}
