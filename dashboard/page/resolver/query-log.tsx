// The query log with its search, and the question why a name is answered as it is.

import { useState } from 'preact/hooks'
import type { ResponseOf } from '../../../base/api/route.ts'
import type { resolverApi } from '../../../local-resolver/api/routes.ts'
import { pauseText, scheduleText } from '../../../local-resolver/api/rule-text.ts'
import type { Explanation } from '../../../local-resolver/api/rules.ts'
import { ask } from '../api.ts'
import { Problem } from '../controls/states.tsx'
import { dayText, msText } from '../format-text.ts'
import { useAnswer } from '../use-polling.tsx'
import { ClientField } from './client-field.tsx'
import { hostText, onForm, useChange, usePage } from './page-state.tsx'
import { RuleButton, RuleRow } from './rule-button.tsx'

type Found = ResponseOf<typeof resolverApi.queries>

const levels = { off: 'Keep no log', names: 'Log names', clients: 'Log names and clients' }

const rcodeTexts: Readonly<Record<string, string>> = {
  NOERROR: 'answered',
  NXDOMAIN: 'no such name',
  SERVFAIL: 'failed',
  REFUSED: 'refused',
}
/** Most names have no signature. DNSSEC calls them insecure, which sounds like a danger. */
const securityTexts: Readonly<Record<string, string>> = {
  secure: 'validated',
  proved: 'proved',
  bogus: 'rejected by DNSSEC',
}

function answerText({ rcode, security }: Pick<Explanation, 'rcode' | 'security'>): string {
  if (security === 'blocked') return 'blocked'
  return [rcodeTexts[rcode] ?? rcode, securityTexts[security]].filter(Boolean).join(', ')
}

export function QueryLog() {
  const { queryLog } = usePage().status.configuration
  return (
    <div class="grid">
      <Why />
      <section>
        <h2>Log</h2>
        <LogSwitch />
      </section>
      {queryLog !== 'off' && <Queries />}
    </div>
  )
}

export function LogSwitch() {
  const { queryLog, isLogFixed } = usePage().status.configuration
  const change = useChange()
  const choose = (select: HTMLSelectElement): void => {
    if (select.value === 'off' && !confirm('Delete the log?')) select.value = queryLog
    else void change.run('/settings', { queryLog: select.value })
  }
  return (
    <div>
      <p class="soft">
        {isLogFixed
          ? 'Only the operator can change this, because the resolver was started with --query-log.'
          : 'The log shows who looked up which name. It stays on this machine.'}
      </p>
      <select
        aria-label="Query log"
        value={queryLog}
        disabled={isLogFixed}
        onChange={event => choose(event.currentTarget)}
      >
        {Object.entries(levels).map(([level, text]) => (
          <option key={level} value={level}>
            {text}
          </option>
        ))}
      </select>
      <Problem text={change.problem} />
    </div>
  )
}

function Queries() {
  const [search, setSearch] = useState('')
  const [only, setOnly] = useState('all')
  const [before, setBefore] = useState<number>()
  // New rows would move the button that the visitor is about to click.
  const [round, setRound] = useState(0)
  const query = new URLSearchParams({ search, only, ...(before !== undefined && { before: `${before}` }) })
  const { answer, problem, retry } = useAnswer<Found>('/queries', `${query}`, round, 3_600_000)
  const showNewest = (): void => {
    setBefore(undefined)
    setRound(round + 1)
  }
  return (
    <section class="wide">
      <h2>Queries</h2>
      <form onSubmit={onForm(showNewest)} onInput={() => setBefore(undefined)}>
        <label class="fills">
          Search for a name or a device
          <input type="search" value={search} onInput={event => setSearch(event.currentTarget.value)} />
        </label>
        <label>
          Show
          <select value={only} onChange={event => setOnly(event.currentTarget.value)}>
            {['all', 'blocked', 'failed'].map(word => (
              <option key={word}>{word}</option>
            ))}
          </select>
        </label>
        <button type="submit">Refresh</button>
      </form>
      <Problem text={problem} retry={retry} />
      <table>
        <thead>
          <tr>
            <th>Time</th>
            <th>Name</th>
            <th class="optional">Answer</th>
            <th class="number optional">Took</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {answer?.queries.map(row => (
            <QueryRow key={row.id} row={row} />
          ))}
        </tbody>
      </table>
      {answer?.queries.length === 0 && <p class="none">No query matches.</p>}
      {answer?.hasMore && (
        <button type="button" onClick={() => setBefore(answer.queries.at(-1)!.id)}>
          Older queries
        </button>
      )}
    </section>
  )
}

function QueryRow({ row }: { readonly row: Found['queries'][number] }) {
  const { at, name, type, client, label, device, rcode, security, source, tookMs } = row
  const isBlocked = security === 'blocked'
  const colour = isBlocked || rcode === 'SERVFAIL' ? 'bad' : ''
  return (
    <RuleRow name={name} wasBlocked={isBlocked} client={label}>
      <td>
        {new Date(at).toTimeString().slice(0, 8)}
        {dayText(at) !== dayText(Date.now()) && <div class="soft day">{dayText(at)}</div>}
      </td>
      <td class="breaks">
        <span class={colour}>{hostText(name)}</span>{' '}
        <span class="soft">
          {type}
          {client && ` from ${label || (device ? `${device} (${client})` : client)}`}
        </span>
        {isBlocked && <div class="soft">{source}</div>}
      </td>
      <td class={`optional breaks ${colour}`}>
        {isBlocked ? 'blocked' : answerText(row)} <span class="soft">{!isBlocked && source}</span>
      </td>
      <td class="number optional">{msText(tookMs)}</td>
    </RuleRow>
  )
}

function verdictText(answer: Explanation): string {
  const verdict = answerText(answer)
  return answer.reason.startsWith(verdict) ? answer.reason : `${verdict}. ${answer.reason}`
}

function Why() {
  const [answer, setAnswer] = useState<Explanation>()
  const [problem, setProblem] = useState('')
  const explain = onForm(async field => {
    setAnswer(undefined)
    setProblem('')
    await ask<Explanation>('/why', { name: field('name'), client: field('client').trim() }).then(
      setAnswer,
      (error: Error) => setProblem(error.message),
    )
  })
  return (
    <section>
      <h2>Why does a page not open?</h2>
      <form onSubmit={explain}>
        <label class="fills">
          Name or URL
          <input name="name" autocapitalize="off" spellcheck={false} required />
        </label>
        <ClientField label="On this client or IP address" placeholder="This device" />
        <button type="submit">Check</button>
      </form>
      <Problem text={problem} />
      {answer && (
        <div class="breaks" aria-live="polite">
          <p>
            {hostText(answer.name)}
            {answer.client && ` for ${answer.client}`}: {verdictText(answer)}
          </p>
          {answer.rule && (
            <p>
              The rule <code>{answer.rule.text}</code> is in line {answer.rule.line} of {answer.rule.list}.
            </p>
          )}
          {answer.schedule && <p>{scheduleText(answer.schedule, answer.schedule.timeZone)}</p>}
          {answer.pauses?.map(pause => (
            <p key={pause.client ?? ''}>{pauseText(pause)}</p>
          ))}
          <p class="soft">{answer.answers.join(', ')}</p>
          <RuleButton name={answer.name} wasBlocked={answer.security === 'blocked'} client={answer.client} />
        </div>
      )}
    </section>
  )
}
