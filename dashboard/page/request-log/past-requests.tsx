// Searches the past requests of a site. Each top client, user agent and path leads to a rule.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { printableText } from '../../../base/text/printable-text.ts'
import type { TopKind } from '../../../client/request-log/suggest-rule.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Check, Field, type FormValues, submitting } from '../controls/fields.tsx'
import { Card, Choice } from '../controls/layout.tsx'
import { Shares } from '../controls/lists.tsx'
import { Empty, Warnings } from '../controls/states.tsx'
import { countText, numberText } from '../format-text.ts'
import { AddRule } from '../rules/add-rule.tsx'
import { CountrySource } from '../usage/country-source.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { ExportRequests } from './export-requests.tsx'
import { RequestFacts, RequestTable } from './request-table.tsx'

type Found = ResultOf<'site.readRequests'>

/** By minutes. */
const periods = {
  10: 'Last 10 minutes',
  60: 'Last hour',
  1440: 'Last day',
  10080: 'Last week',
  all: 'Whole log',
}
const topKinds = [
  ['clients', 'Clients'],
  ['agents', 'User agents'],
  ['paths', 'Paths'],
] as const
/** A search without an age covers only an hour. */
const wholeLogMs = 1e12
const linesMax = 1000
const linesStep = 50

export function PastRequests({ name, tools }: { readonly name: string; readonly tools: ComponentChildren }) {
  const [values, setValues] = useState<FormValues>(history.state?.filters ?? { minutes: '60' })
  const kept = (name: string) => ({ name, value: values[name] ?? '' })
  const typed = (field: string) => values[field]?.trim() || undefined
  const id = typed('request')
  const [client, status, path, country, edge] = ['client', 'status', 'path', 'country', 'edge'].map(typed)
  const slowerThanMs = Number(typed('slower')) || undefined
  // An id names one request, which a forgotten filter would hide.
  const sinceMs = Number(values['minutes']) * 60_000 || undefined
  const terms = id ? { id } : { client, status, path, country, edge, slowerThanMs, sinceMs }
  const searched = { site: name, ...terms, fullAddresses: 'full' in values }
  const input = { ...searched, sinceMs: id ? undefined : (sinceMs ?? wholeLogMs), limit: linesMax }
  const reading = useOperation('site.readRequests', input, { signs: true, isKept: false, repeatMs: Infinity })
  const found = reading.result
  const search = submitting(given => {
    setValues(given)
    history.replaceState({ filters: given }, '')
    reading.reload()
  })
  return (
    <>
      <Card
        class="wide"
        title="Logs"
        note="Requests at all edges, except removed ones. An error page shows its request id."
        tools={tools}
      >
        <form class="filters" onSubmit={search}>
          <div class="fields">
            <Field label="Period" {...kept('minutes')} choices={Object.entries(periods)} />
            <Field label="Status" {...kept('status')} placeholder="404 or 5xx" />
            <Field label="Path begins with" {...kept('path')} />
            <Field label="Client" {...kept('client')} placeholder="IP or network" />
            <Field label="Country" {...kept('country')} placeholder="BR" />
            <Field label="Edge" {...kept('edge')} placeholder="IP address" />
            <Field label="Slower than (ms)" {...kept('slower')} type="number" />
            <Field label="Request id" {...kept('request')} />
          </div>
          <button type="submit" class="main">
            Search
          </button>
          <Check name="full" label="Show full addresses" isOn={'full' in values} />
        </form>
        <Read of={reading} what="requests">
          {({ notes, requests: [first] }) =>
            id && first ? (
              <RequestFacts line={first} />
            ) : (
              <>
                <Warnings texts={notes.length > 0 ? [notes.join('\n')] : []} />
                {!first && <Empty title="The log has no matching request" />}
              </>
            )
          }
        </Read>
      </Card>
      {!id && found && found.requests.length > 0 && (
        <>
          <Top {...found} />
          <Lines {...found}>
            <ExportRequests key={JSON.stringify(searched)} search={searched} />
          </Lines>
        </>
      )}
    </>
  )
}

function Top({ site, top }: Found) {
  const [kind, choose] = useState<TopKind>('clients')
  const rows = top[kind].map(({ value, country, count, suggestion }) => ({
    title: printableText(value) || '(none)',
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

function Lines({ requests, total, isSampled, children }: Found & { readonly children: ComponentChildren }) {
  const [count, setCount] = useState(linesStep)
  return (
    <Card
      class="wide"
      title={`${isSampled ? 'About ' : ''}${countText(total, 'request')}`}
      note={
        requests.length === linesMax &&
        `Only the newest ${numberText(linesMax)} lines are listed. An export has all of them.`
      }
    >
      {children}
      <RequestTable lines={requests.slice(-count).reverse()} />
      {count < requests.length && (
        <button type="button" onClick={() => setCount(2 * count)}>
          Show older requests
        </button>
      )}
    </Card>
  )
}
