// The failover of a devnet: buttons that kill and start its edges, and what gossip, DNS and a visitor make of it.

import { useState } from 'preact/hooks'
import type { DevnetEdge, DevnetEvent, DevnetOverview, Visit } from '../../overviews/devnet-overview.ts'
import { send } from '../api.ts'
import { Card, SiteLink, Table } from '../controls/layout.tsx'
import { Badge, Loading, Message, Problem, type Tone } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { clockText, msText } from '../format-text.ts'
import { useAnswer, useRound } from '../use-polling.tsx'

const repeatMs = 400
const heads = ['Edge', 'Process', 'Gossip', 'DNS', 'Site', 'Actions']

export function DevnetPanel() {
  const [round, reload] = useRound()
  const { answer: devnet, problem } = useAnswer<DevnetOverview>('/devnet', '', round, repeatMs)
  const [refusal, setRefusal] = useState('')
  // The top of the page already says that the devnet has exited, and its last state would be untrue.
  if (problem !== '') return null
  if (devnet === undefined) return <Loading />
  const act = (action: 'kill' | 'start', edge: number): void => {
    setRefusal('')
    send(`/devnet/${action}?edge=${edge}`).then(reload, (error: Error) => setRefusal(error.message))
  }
  return (
    <>
      <Visitor {...devnet} />
      <Card
        class="devnet"
        title="Kill an edge"
        note="Each edge is a process on this machine. Kill sends it SIGKILL."
      >
        <Problem text={refusal} />
        <Table heads={heads}>
          {devnet.edges.map(edge => (
            <EdgeRow key={edge.number} edge={edge} act={act} />
          ))}
        </Table>
      </Card>
      <Card title="What happens" note="Times are measured from the exit or the start of an edge.">
        <Events events={devnet.events} />
      </Card>
    </>
  )
}

function Visitor({ host, url, edges, visits }: DevnetOverview) {
  const { named, edge, problem, tookMs } = visits.at(-1)!
  const served = visits.filter(visit => visit.edge !== undefined).length
  const numbers = edges.filter(({ address }) => named.includes(address)).map(({ number }) => number)
  const note = (
    <>
      While this page is open, the devnet keeps asking DNS for{' '}
      {url ? <SiteLink url={url}>{host}</SiteLink> : host} and loading its start page.
    </>
  )
  return (
    <Card class="wide" title="A visitor" note={note}>
      <Figures
        rows={[
          [
            'The site is',
            problem ? 'down' : 'up',
            problem || `${served} of the last ${visits.length} visits worked`,
          ],
          ['DNS named the edges', numbers.join(', ') || 'none', numbers.length > 0 && 'answers rotate'],
          [
            'The page came from',
            edge ? `edge ${edge}` : 'no edge',
            edge !== undefined && `in ${msText(tookMs)}`,
          ],
        ]}
      />
      <div class="visits" role="img" aria-label={`${served} of the last ${visits.length} visits worked`}>
        {visits.map((visit, i) => (
          <Badge key={i} tone={toneOf(visit)}>
            {visit.edge ?? '×'}
          </Badge>
        ))}
      </div>
      <p class="legend">
        <span class="dot good">this edge answered</span>
        <span class="dot warning">answered a retry</span>
        <span class="dot bad">no page</span>
      </p>
    </Card>
  )
}

function toneOf({ edge, skipped }: Visit): Tone {
  return edge === undefined ? 'bad' : skipped > 0 ? 'warning' : 'good'
}

interface EdgeRowProps {
  readonly edge: DevnetEdge
  readonly act: (action: 'kill' | 'start', edge: number) => void
}

const gossipTones = { alive: 'good', suspect: 'warning', dead: 'bad' } as const

function EdgeRow({ edge, act }: EdgeRowProps) {
  const { number, address, process, isAnswering, gossip, isInDns, holdsSite } = edge
  const [state, tone] = processState(edge)
  const [action, title] = process === 'running' ? (['kill', 'Kill'] as const) : (['start', 'Start'] as const)
  return (
    <tr>
      <td class="day">
        <a href={`#network/${address}`}>
          <b>{number}</b> <span class="optional">{address}</span>
        </a>
      </td>
      <td>
        <Badge tone={tone}>{state}</Badge>
      </td>
      <td>{gossip && <Badge tone={gossipTones[gossip]}>{gossip}</Badge>}</td>
      <td>
        <Badge tone={isInDns ? 'good' : 'bad'}>{isInDns ? 'listed' : 'dropped'}</Badge>
      </td>
      <td>{isAnswering && (holdsSite ? 'stored' : 'not yet')}</td>
      <td class="actions">
        <button
          type="button"
          class={action === 'kill' ? 'danger' : 'main'}
          aria-label={`${title} edge ${number}`}
          // A disabled button would lose the focus.
          aria-disabled={process === 'starting'}
          // The second click of a double click would undo the first one.
          onClick={({ detail }) => detail <= 1 && act(action, number)}
        >
          {title}
        </button>
      </td>
    </tr>
  )
}

function processState({ process, isAnswering }: DevnetEdge): [text: string, tone: Tone] {
  if (process === 'starting') return ['starting', 'info']
  if (process === 'running') return isAnswering ? ['running', 'good'] : ['silent', 'warning']
  return isAnswering ? ['external', 'info'] : ['exited', 'bad']
}

function Events({ events }: { readonly events: readonly DevnetEvent[] }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls only what has the focus.
    <div class="events" role="log" aria-label="Events" tabIndex={0}>
      {events.length === 0 && <p class="none">Nothing yet. Kill an edge, or several.</p>}
      <ol>
        {events.map(({ at, afterMs, text, tone }) => (
          <li key={`${at} ${text}`} class={afterMs === undefined ? 'cause' : ''}>
            <span class="number soft">
              {afterMs === undefined ? clockText(at) : `+${(afterMs / 1000).toFixed(1)} s`}
            </span>{' '}
            <span class={tone}>
              <Message text={text} />
            </span>
          </li>
        ))}
      </ol>
    </div>
  )
}
