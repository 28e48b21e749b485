// The requests of a site and the output of its functions, as they happen.

import { useEffect, useState } from 'preact/hooks'
import type { InputOf, OperationName } from '../../cli/dashboard/operations/all-operations.ts'
import type { FunctionLogLine } from '../../client/function-log.ts'
import type { RequestLogLine } from '../../client/site-logs.ts'
import { Search } from '../controls/fields.tsx'
import { Card, Choice, Table } from '../controls/layout.tsx'
import { Badge, Empty, Loading, Problem, Warnings } from '../controls/states.tsx'
import { bytesText, msText, timeText } from '../format-text.ts'
import { Locked } from '../wallet/use-operation.tsx'
import { hasBrowserWallet, useVisitor } from '../wallet/visitor.tsx'
import type { SiteProps } from './site-state.tsx'

type Kind = 'requests' | 'output'
type LogLine = RequestLogLine | FunctionLogLine
type Line = LogLine & { readonly id: number }

const kinds = [
  ['requests', 'Requests'],
  ['output', 'Functions and apps'],
] as const
const views = {
  requests: {
    note: 'Edges record requests only while you watch, with shortened addresses.',
    empty: 'Waiting for requests',
    heads: [
      'Time',
      'Status',
      'Request',
      'Cache:optional',
      'Duration:number optional',
      'Size:number optional',
      'Visitor:optional',
    ],
  },
  output: {
    note: 'This is what your code has printed.',
    empty: 'Nothing was printed yet',
    heads: ['Time', 'Level', 'Request:optional', 'Text'],
  },
}
const linesMax = 300
const drawMs = 250

export function Logs({ site: { name }, below }: SiteProps) {
  const kind = below[0] === 'output' ? 'output' : 'requests'
  return <Log key={kind} name={name} kind={kind} />
}

/** The newest line is first. */
function useLog(name: string, kind: Kind, isFollowed: boolean) {
  const { act } = useVisitor()
  const [lines, setLines] = useState<readonly Line[]>([])
  const [state, setState] = useState({ isReady: false, warning: '', problem: '' })
  useEffect(() => {
    if (!isFollowed) return undefined
    const left = new AbortController()
    let received: Line[] = []
    let count = 1000 * Date.now()
    // Edges send the earlier output of functions again, but no earlier requests.
    if (kind === 'output') setLines([])
    setState({ isReady: kind === 'output', warning: '', problem: '' })
    const timer = window.setInterval(() => {
      const added = received.reverse()
      received = []
      if (added.length > 0) setLines(before => [...added, ...before].slice(0, linesMax))
    }, drawMs)
    const operation: OperationName = kind === 'output' ? 'site.followOutput' : 'site.followRequests'
    const input: InputOf<typeof operation> = { site: name }
    act(
      'operation',
      { name: operation, input },
      {
        signal: left.signal,
        onLines(lines) {
          for (const line of lines as readonly LogLine[]) received.push({ ...line, id: count++ })
          setState(before => (before.isReady ? before : { ...before, isReady: true }))
        },
        onWarning: warning => setState(before => ({ ...before, warning })),
      },
    ).catch(
      ({ message }) => left.signal.aborted || setState({ isReady: false, warning: '', problem: message }),
    )
    return () => {
      left.abort()
      clearInterval(timer)
    }
  }, [isFollowed])
  return { lines, ...state }
}

function Log({ name, kind }: { readonly name: string; readonly kind: Kind }) {
  const [wanted, setWanted] = useState<boolean | undefined>(hasBrowserWallet() ? undefined : true)
  const [search, setSearch] = useState('')
  const { lines, isReady, warning, problem } = useLog(name, kind, wanted === true)
  const textOf = (line: Line): string =>
    'url' in line
      ? [line.method, line.url, line.status, line.cache, line.client].join(' ')
      : [line.level, line.request, line.requestId, line.text].join(' ')
  const shown = lines.filter(line => textOf(line).toLowerCase().includes(search))
  const isLive = wanted && isReady
  const { note, empty, heads } = views[kind]
  return (
    <Card
      class="wide"
      title="Logs"
      note={note}
      tools={
        <Choice
          label="Log"
          choices={kinds}
          value={kind}
          choose={next => location.assign(`#sites/${name}/logs/${next}`)}
        />
      }
    >
      {wanted === undefined ? (
        <Locked what="logs" unlock={() => setWanted(true)} />
      ) : (
        <div class="toolbar">
          <Search label="Filter" search={setSearch} />
          <span role="status">
            {isLive ? <Badge tone="good">Live</Badge> : !wanted && <Badge>Paused</Badge>}
          </span>
          <button type="button" onClick={() => setWanted(!wanted)}>
            {wanted ? 'Pause' : 'Resume'}
          </button>
        </div>
      )}
      <Problem text={problem} />
      <Warnings texts={warning ? [warning] : []} />
      {wanted && !isReady && !problem && <Loading text="Connecting to the edges…" />}
      {isLive && shown.length === 0 && <Empty title={lines.length > 0 ? 'No line matches' : empty} />}
      {shown.length > 0 && (
        <Table class="log" heads={heads}>
          {shown.map(line => (
            <Row key={line.id} line={line} />
          ))}
        </Table>
      )}
    </Card>
  )
}

function Row({ line }: { readonly line: Line }) {
  const time = (
    <td title={`${timeText(line.at)} at ${line.edge}`}>{new Date(line.at).toTimeString().slice(0, 8)}</td>
  )
  if (!('url' in line))
    return (
      <tr>
        {time}
        <td class={line.level === 'error' ? 'bad' : line.level === 'warn' ? 'warning' : 'soft'}>
          {line.level}
        </td>
        <td class="optional text">
          {line.request} <span class="soft">{line.requestId}</span>
        </td>
        <td class="text">{line.text}</td>
      </tr>
    )
  const { status, method, url, cache, ms, bytes, client } = line
  return (
    <tr>
      {time}
      <td class={status >= 500 ? 'bad' : status >= 400 ? 'warning' : 'good'}>{status}</td>
      <td class="text" title={url}>
        <span class="soft">{method}</span> {url.replace(/^https?:\/\/[^/]*/, '')}
      </td>
      <td class="optional">{cache}</td>
      <td class="number optional">{msText(ms)}</td>
      <td class="number optional">{bytes !== null && bytesText(bytes)}</td>
      <td class="optional soft">{client}</td>
    </tr>
  )
}
