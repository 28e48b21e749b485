// The logs of a site. Its requests and the output of its functions are followed as they happen.

import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { FunctionLogLine } from '../../../client/request-log/function-log.ts'
import type { RequestLogLine } from '../../../client/request-log/site-logs.ts'
import type { InputOf, OperationName } from '../../server/operations/all-operations.ts'
import { Search } from '../controls/fields.tsx'
import { Card, Choice, Table } from '../controls/layout.tsx'
import { Badge, Empty, Loading, Problem, type ProblemText, Warnings } from '../controls/states.tsx'
import { clockText, timeText } from '../format-text.ts'
import type { SiteProps } from '../sites/site-state.tsx'
import { useRound } from '../use-polling.tsx'
import { Locked } from '../wallet/use-operation.tsx'
import { hasBrowserWallet, useVisitor } from '../wallet/visitor.tsx'
import { PastRequests } from './past-requests.tsx'
import { RequestTable } from './request-table.tsx'

type Kind = 'requests' | 'output'
type LogLine = RequestLogLine | FunctionLogLine
type Line = LogLine & { readonly key: number }

const kinds = [
  ['past', 'Requests'],
  ['requests', 'Live'],
  ['output', 'Output'],
] as const
const views = {
  requests: {
    note: 'Requests as they arrive, with shortened addresses.',
    empty: 'Waiting for requests',
  },
  output: {
    note: 'What your functions and applications have printed.',
    empty: 'Nothing was printed yet',
  },
}
const linesMax = 300
const drawMs = 250

export function Logs({ site: { name }, below }: SiteProps) {
  const [kind] = kinds.find(([one]) => one === below[0]) ?? kinds[0]
  const tools = (
    <Choice
      label="Log"
      choices={kinds}
      value={kind}
      choose={next => location.assign(`#sites/${name}/logs/${next}`)}
    />
  )
  return kind === 'past' ? (
    <PastRequests name={name} tools={tools} />
  ) : (
    <Log key={kind} name={name} kind={kind} tools={tools} />
  )
}

/** The newest line is first. */
function useLog(name: string, kind: Kind, isFollowed: boolean) {
  const { act } = useVisitor()
  const [attempt, retry] = useRound()
  const [lines, setLines] = useState<readonly Line[]>([])
  const [state, setState] = useState({ isReady: false, warning: '', problem: '' as ProblemText })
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
          for (const line of lines as readonly LogLine[]) received.push({ ...line, key: count++ })
          setState(before => (before.isReady ? before : { ...before, isReady: true }))
        },
        onWarning: warning => setState(before => ({ ...before, warning })),
      },
    ).catch(problem => left.signal.aborted || setState({ isReady: false, warning: '', problem }))
    return () => {
      left.abort()
      clearInterval(timer)
    }
  }, [isFollowed, attempt])
  return { lines, ...state, retry }
}

function Log({ name, kind, tools }: { readonly name: string; readonly kind: Kind; readonly tools: VNode }) {
  const [wanted, setWanted] = useState<boolean | undefined>(hasBrowserWallet() ? undefined : true)
  const [search, setSearch] = useState('')
  const { lines, isReady, warning, problem, retry } = useLog(name, kind, wanted === true)
  const textOf = (line: Line): string =>
    'url' in line
      ? [
          line.method,
          line.url,
          line.status,
          line.cache,
          line.client,
          line.agent,
          line.rule,
          line.reason,
          line.id,
        ].join(' ')
      : [line.level, line.request, line.requestId, line.text].join(' ')
  const shown = lines.filter(line => textOf(line).toLowerCase().includes(search))
  const isLive = wanted && isReady
  const { note, empty } = views[kind]
  return (
    <Card class="wide" title="Logs" note={note} tools={tools}>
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
      <Problem text={problem} retry={retry} />
      <Warnings texts={warning ? [warning] : []} />
      {wanted && !isReady && !problem && <Loading text="Connecting to the edges…" />}
      {isLive && shown.length === 0 && <Empty title={lines.length > 0 ? 'No line matches' : empty} />}
      {shown.length > 0 &&
        (kind === 'requests' ? (
          <RequestTable lines={shown.filter(line => 'url' in line)} />
        ) : (
          <Table class="log" heads={['Time', 'Level', 'Text']}>
            {shown.map(line => 'level' in line && <OutputRow key={line.key} line={line} />)}
          </Table>
        ))}
    </Card>
  )
}

function OutputRow({
  line: { at, edge, level, text, request, requestId },
}: {
  readonly line: FunctionLogLine
}) {
  return (
    <tr>
      <td title={`${timeText(at)} at ${edge}`}>{clockText(at)}</td>
      <td class={level === 'error' ? 'bad' : level === 'warn' ? 'warning' : 'soft'}>{level}</td>
      <td class="text">
        {text}
        <small>{[request, requestId].filter(Boolean).join(' · ')}</small>
      </td>
    </tr>
  )
}
