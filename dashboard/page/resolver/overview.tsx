// What the resolver has done: counts, their charts, the most frequent names and clients, and its servers.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { ResponseOf } from '../../../base/api/route.ts'
import { sizeText } from '../../../base/bytes.ts'
import { periodText } from '../../../client/operations/duration-text.ts'
import type { resolverApi } from '../../../local-resolver/api/routes.ts'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { Chart } from '../controls/chart.tsx'
import { Problem } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { dayText, msText } from '../format-text.ts'
import { useAnswer } from '../use-polling.tsx'
import { hostText, numberText, usePage } from './page-state.tsx'
import { LogSwitch } from './query-log.tsx'
import { RuleRow } from './rule-button.tsx'

type History = ResponseOf<typeof resolverApi.history>
type Counted = History['clients'][number]

const daysShown = 30
const periods = { 1: 'today', 7: 'in 7 days', 30: 'in 30 days' }
const shareText = (part: number, whole: number): string =>
  `${Math.round((100 * part) / Math.max(1, whole))} %`

export function Overview() {
  const { status, round } = usePage()
  const [period, setPeriod] = useState('1')
  const { answer: history, problem, retry } = useAnswer<History>('/history', `days=${period}`, round)
  const { statistics, cache, startedAt, network, access, configuration } = status
  const { queries, cached, blocked, failed } = statistics
  const hasLog = configuration.queryLog !== 'off'
  return (
    <div class="grid">
      <section class="wide">
        <h2>Since the start, {periodText(Date.now() - startedAt, 1)} ago</h2>
        <Figures
          rows={[
            ['Queries', numberText(queries)],
            ['Blocked', numberText(blocked), shareText(blocked, queries)],
            ['Failed', numberText(failed), shareText(failed, queries)],
            ['From the cache', numberText(cached), shareText(cached, queries)],
            ['Cached answers', numberText(cache.entries), sizeText(cache.bytes)],
          ]}
        />
      </section>
      <section class="wide">
        <h2>Last 24 hours</h2>
        <Problem text={problem} retry={retry} />
        {history && <QueryChart label="Queries in each ten minutes" step="tenMinutes" bars={history.steps} />}
      </section>
      {access.isAdmitted && (
        <section class="wide">
          <div class="banner">
            <h2>Most frequent</h2>
            {hasLog && (
              <select
                aria-label="Period"
                value={period}
                onChange={event => setPeriod(event.currentTarget.value)}
              >
                {Object.entries(periods).map(([days, text]) => (
                  <option key={days} value={days}>
                    {text}
                  </option>
                ))}
              </select>
            )}
          </div>
          <div class="pair tops">
            <Top title="Blocked" rows={hasLog ? history?.blocked : statistics.topBlocked} wasBlocked />
            {hasLog ? <Top title="Allowed" rows={history?.allowed} wasBlocked={false} /> : <LogSwitch />}
            {configuration.queryLog === 'clients' && <Top title="Clients" rows={history?.clients} />}
          </div>
        </section>
      )}
      <section class={access.isAdmitted ? '' : 'wide'}>
        <h2>Last {daysShown} days</h2>
        {history && <QueryChart label="Queries per day" step="localDay" bars={lastDays(history)} />}
      </section>
      {access.isAdmitted && <Servers status={status} />}
      {access.isAdmitted && network !== null && <NetworkNames network={network} />}
    </div>
  )
}

interface QueryChartProps {
  readonly label: string
  readonly step: 'tenMinutes' | 'localDay'
  readonly bars: NonNullable<History['steps']>
}

function QueryChart({ label, step, bars }: QueryChartProps) {
  return (
    <Chart
      label={label}
      step={step}
      times={bars.map(({ at }) => at)}
      series={[
        {
          label: 'Allowed',
          colour: 'accent',
          values: bars.map(({ queries, blocked, failed = 0 }) => queries - blocked - failed),
        },
        { label: 'Blocked', colour: 'bad', values: bars.map(({ blocked }) => blocked) },
        { label: 'Failed', colour: 'warning', values: bars.map(({ failed = 0 }) => failed) },
      ]}
      isStacked
    />
  )
}

function lastDays({ days }: History): QueryChartProps['bars'] {
  return Array.from({ length: daysShown }, (_, i) => {
    const at = new Date().setHours(-24 * (daysShown - 1 - i), 0, 0, 0)
    const { queries = 0, blocked = 0, failed = 0 } = days.find(({ day }) => day === dayText(at)) ?? {}
    return { at, queries, blocked, failed }
  })
}

interface TopProps {
  readonly title: string
  readonly rows: readonly (Pick<Counted, 'name' | 'count'> & Partial<Counted>)[] | undefined
  /** Absent for clients, which have no button. */
  readonly wasBlocked?: boolean
}

function Top({ title, rows = [], wasBlocked }: TopProps) {
  return (
    <div>
      <Table
        heads={[title, '#Queries', ...(wasBlocked === undefined ? [] : [''])]}
        none={rows.length === 0 && 'None so far.'}
      >
        {rows.map(({ name, count, label, device }) =>
          wasBlocked === undefined ? (
            <tr key={name}>
              <td class="breaks">
                {label || device} <span class={label || device ? 'soft' : ''}>{name}</span>
              </td>
              <td class="number">{numberText(count)}</td>
            </tr>
          ) : (
            <RuleRow key={name} name={name} wasBlocked={wasBlocked}>
              <td class="breaks">{hostText(name)}</td>
              <td class="number">{numberText(count)}</td>
            </RuleRow>
          ),
        )}
      </Table>
    </div>
  )
}

interface TableProps {
  /** Column headers. A leading # marks a numeric column. */
  readonly heads: readonly string[]
  readonly none: string | false
  readonly children: ComponentChildren
}

function Table({ heads, none, children }: TableProps) {
  return (
    <>
      <table>
        <thead>
          <tr>
            {heads.map(head =>
              head === '' ? (
                <td key={head} />
              ) : (
                <th key={head} class={head.startsWith('#') ? 'number' : ''}>
                  {head.replace('#', '')}
                </th>
              ),
            )}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
      {none && <p class="none">{none}</p>}
    </>
  )
}

const timeOf = (ms: number | null): string => (ms === null ? 'no answer' : msText(ms))

function Servers({ status: { upstreams, route } }: { readonly status: ResolverStatus }) {
  return (
    <section>
      <h2>Servers</h2>
      {route.localDomains.map(({ domain, servers }) => (
        <p key={domain} class="soft breaks">
          Names of {domain} go to {servers.join(', ')}.
        </p>
      ))}
      <Table
        heads={['Asked last', '#Response', '#Time-outs']}
        none={upstreams.length === 0 && 'None was asked yet.'}
      >
        {upstreams.map(({ server, ms, failures }) => (
          <tr key={server}>
            <td class="breaks">{server}</td>
            <td class="number">{timeOf(ms)}</td>
            <td class={failures > 0 ? 'number bad' : 'number'}>{failures}</td>
          </tr>
        ))}
      </Table>
    </section>
  )
}

function NetworkNames({
  network: { suffix, names, edges },
}: {
  readonly network: NonNullable<ResolverStatus['network']>
}) {
  return (
    <section class="wide">
      <h2>Names of .{suffix}</h2>
      <Table heads={['Name', 'Proof', 'Nearest edge']} none={names.length === 0 && 'None was asked for yet.'}>
        {names.map(({ name, isRegistered, isProved, block, source, edge }) => (
          <tr key={name}>
            <td class="breaks">{name}</td>
            <td class={isProved ? 'good' : ''} title={source}>
              {!isRegistered && 'nobody holds it, '}
              {isProved ? 'proved' : 'not proved'}, block {numberText(block)}
            </td>
            <td>{edge?.address}</td>
          </tr>
        ))}
      </Table>
      <div>
        <Table heads={['Edge', '#Round trip']} none={edges.length === 0 && 'No edge was measured yet.'}>
          {edges.map(({ address, rttMs, isLiar }) => (
            <tr key={address}>
              <td class={isLiar ? 'bad' : ''}>{isLiar ? `${address} sent wrong data` : address}</td>
              <td class="number">{timeOf(rttMs)}</td>
            </tr>
          ))}
        </Table>
      </div>
    </section>
  )
}
