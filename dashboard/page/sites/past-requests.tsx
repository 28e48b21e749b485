// Searches the past requests of a site. Each top client, user agent and path leads to a rule.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { TopKind } from '../../../client/requests/suggest-rule.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Check, Field, type FormValues, submitting } from '../controls/fields.tsx'
import { Card, Choice } from '../controls/layout.tsx'
import { Shares } from '../controls/lists.tsx'
import { Empty, Warnings } from '../controls/states.tsx'
import { countText, numberText } from '../format-text.ts'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { AddRule } from './add-rule.tsx'
import { CountrySource } from './country-source.tsx'
import { RequestFacts, RequestTable } from './request-table.tsx'

type Found = ResultOf<'site.readRequests'>

/** By minutes. */
const periods = { 10: 'Last 10 minutes', 60: 'Last hour', 1440: 'Last day', 10080: 'Last week' }
const topKinds = [
  ['clients', 'Clients'],
  ['agents', 'User agents'],
  ['paths', 'Paths'],
] as const
const linesMax = 1000
const linesStep = 50

export function PastRequests({ name, tools }: { readonly name: string; readonly tools: ComponentChildren }) {
  const [values, setValues] = useState<FormValues>({ minutes: '60' })
  const [id, client, status, path] = ['request', 'client', 'status', 'path'].map(
    field => values[field]?.trim() || undefined,
  )
  // An id names one request, which a forgotten filter would hide.
  const terms = id ? { id } : { client, status, path, sinceMs: Number(values['minutes']) * 60_000 }
  const input = { site: name, ...terms, limit: linesMax, fullAddresses: 'full' in values }
  const reading = useOperation('site.readRequests', input, { signs: true, isKept: false })
  const found = reading.result
  const search = submitting(given => {
    setValues(given)
    reading.reload()
  })
  return (
    <>
      <Card
        class="wide"
        title="Logs"
        note="Requests at all edges. An error page shows its request id."
        tools={tools}
      >
        <form class="filters" onSubmit={search}>
          <div class="fields">
            <Field label="Period" name="minutes" choices={Object.entries(periods)} value={60} />
            <Field label="Status" name="status" placeholder="404 or 5xx" />
            <Field label="Path begins with" name="path" />
            <Field label="Client" name="client" placeholder="IP or network" />
            <Field label="Request id" name="request" />
          </div>
          <button type="submit" class="main">
            Search
          </button>
          <Check name="full" label="Show full addresses" />
        </form>
        <Read of={reading} what="requests">
          {({ notes, requests: [first] }) =>
            id && first ? (
              <RequestFacts line={first} />
            ) : (
              <>
                <Warnings texts={notes.length > 0 ? [notes.join('\n')] : []} />
                {!first && <Empty title="The log has no such request" />}
              </>
            )
          }
        </Read>
      </Card>
      {!id && found && found.requests.length > 0 && (
        <>
          <Top {...found} />
          <Lines {...found} />
        </>
      )}
    </>
  )
}

function Top({ site, top }: Found) {
  const [kind, choose] = useState<TopKind>('clients')
  const rows = top[kind].map(({ value, country, count, suggestion }) => ({
    title: value || '(none)',
    note: country,
    amount: count,
    text: numberText(count),
    action: <div class="action">{suggestion && <AddRule name={site} suggestion={suggestion} />}</div>,
  }))
  return (
    <Card
      class="wide"
      title="Most requests"
      tools={<Choice label="Ranking" choices={topKinds} value={kind} choose={choose} />}
    >
      <Shares rows={rows} none="None" />
      {rows.some(({ note }) => note) && <CountrySource />}
    </Card>
  )
}

function Lines({ requests, total, isSampled }: Found) {
  const [count, setCount] = useState(linesStep)
  return (
    <Card
      class="wide"
      title={`${isSampled ? 'About ' : ''}${countText(total, 'request')}`}
      note={
        requests.length === linesMax &&
        `Only the newest ${numberText(linesMax)} lines are listed. Narrow the search to see others.`
      }
    >
      <RequestTable lines={requests.slice(-count).reverse()} />
      {count < requests.length && (
        <button type="button" onClick={() => setCount(2 * count)}>
          Show older requests
        </button>
      )}
    </Card>
  )
}
