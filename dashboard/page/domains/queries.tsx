// The DNS queries for a domain: by day, type and response code, and the names that were asked for most.

import { useState } from 'preact/hooks'
import { shareText } from '../../../base/text/share-text.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Chart } from '../controls/chart.tsx'
import { Card, Choice } from '../controls/layout.tsx'
import { Shares } from '../controls/lists.tsx'
import { Empty, Warnings } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { numberText } from '../format-text.ts'
import { Read, useOperation } from '../wallet/use-operation.tsx'

type DomainQueries = ResultOf<'domain.queries'>

const periods = [
  [7, '7 days'],
  [30, '30 days'],
] as const

export function Queries({ domain }: { readonly domain: string }) {
  const [days, setDays] = useState<number>(7)
  const reading = useOperation('domain.queries', { domain, days }, { signs: true, repeatMs: 60_000 })
  const tools = (
    <>
      <Choice label="Period" choices={periods} value={days} choose={setDays} />
      <button type="button" onClick={reading.reload}>
        Refresh
      </button>
    </>
  )
  return (
    <>
      <Card class="wide" title="Queries" note="Days begin at midnight UTC." tools={tools}>
        <Read of={reading} what="queries">
          {found => <Summary {...found} />}
        </Read>
      </Card>
      {reading.result && reading.result.queries > 0 && <Breakdowns {...reading.result} />}
    </>
  )
}

function Summary({ queries, missing, days, missingEdges }: DomainQueries) {
  return (
    <>
      <Warnings
        texts={missingEdges.map(({ address, why }) => `The figures of ${address} are missing: ${why}`)}
      />
      {queries === 0 ? (
        <Empty title="No queries in this period" />
      ) : (
        <>
          <Figures
            rows={[
              ['Queries', numberText(queries)],
              ['Missing', shareText(missing, queries), 'no such name or record'],
            ]}
          />
          <Chart
            label="Queries per day"
            step="day"
            times={days.map(({ day }) => Date.parse(day))}
            series={[
              { label: 'Queries', colour: 'accent', values: days.map(day => day.queries) },
              { label: 'Missing', colour: 'bad', values: days.map(day => day.missing) },
            ]}
          />
        </>
      )}
    </>
  )
}

const shareOf = (title: string, queries: number, note?: string) => ({
  title,
  note,
  amount: queries,
  text: numberText(queries),
})

function Breakdowns({ names, missingNames, types, responseCodes }: DomainQueries) {
  const rare = 'A name is listed after several queries.'
  const missing = missingNames.map(({ name, queries, types, exists }) =>
    shareOf(name, queries, exists ? `no ${types.join(' or ')} record` : `${types.join(', ')}, no such name`),
  )
  return (
    <>
      <Card title="Most asked names">
        <Shares none={rare} rows={names.map(({ name, queries }) => shareOf(name, queries))} />
      </Card>
      <Card title="Most asked missing names">
        <Shares none={rare} rows={missing} />
      </Card>
      <Card title="Types">
        <Shares none="None so far." rows={types.map(({ value, queries }) => shareOf(value, queries))} />
      </Card>
      <Card title="Response codes">
        <Shares
          none="None so far."
          rows={responseCodes.map(({ value, queries }) => shareOf(value, queries))}
        />
      </Card>
    </>
  )
}
