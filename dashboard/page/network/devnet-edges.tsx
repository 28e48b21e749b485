// The table of a devnet's edges: what the others think of each one, and a button that kills or starts it.

import type { ComponentChildren } from 'preact'
import type { DevnetEdge, DevnetExperiment, DevnetOverview } from '../../overviews/devnet-overview.ts'
import { Table } from '../controls/layout.tsx'
import { Badge, type Tone } from '../controls/states.tsx'
import { msText } from '../format-text.ts'
import { DevnetButton } from './devnet-button.tsx'
import { type EdgeColumn, experimentTexts } from './experiment-texts.ts'

interface DevnetEdgesProps {
  readonly devnet: DevnetOverview
  /** Emphasised columns. A narrow screen shows no others. */
  readonly watched: readonly EdgeColumn[]
  readonly act: (route: string) => void
}

const gossipTones = { alive: 'good', suspect: 'warning', dead: 'bad' } as const

type Cell = (edge: DevnetEdge, experiment: DevnetExperiment | undefined) => ComponentChildren

const cells: Readonly<Record<EdgeColumn, Cell>> = {
  Process: (edge, experiment) => {
    if (experiment) return <Badge tone="warning">{experimentTexts[experiment.name].condition}</Badge>
    const [state, tone] = processState(edge)
    return <Badge tone={tone}>{state}</Badge>
  },
  Gossip: ({ gossip }) => gossip && <Badge tone={gossipTones[gossip]}>{gossip}</Badge>,
  DNS: ({ isInDns, isAvoided }) => {
    if (!isInDns) return <Badge tone="bad">dropped</Badge>
    return isAvoided ? <Badge tone="warning">avoided</Badge> : <Badge tone="good">listed</Badge>
  },
  'Round trip': ({ rttMs }) => rttMs !== undefined && msText(rttMs),
  Reputation: ({ score }) => score?.toFixed(2),
  Site: ({ isAnswering, holdsSite }) => isAnswering && (holdsSite ? 'stored' : 'not yet'),
  Path: ({ path }) => (path === '' ? 'all' : path),
}
const columns = Object.keys(cells) as EdgeColumn[]

export function DevnetEdges({ devnet: { edges, experiments }, watched, act }: DevnetEdgesProps) {
  const classOf = (column: EdgeColumn): string => (watched.includes(column) ? 'watched' : 'optional')
  return (
    <Table heads={['Edge', ...columns.map(column => `${column}:${classOf(column)}`), 'Actions']}>
      {edges.map(edge => {
        const { number, address, process } = edge
        const experiment = experiments.find(({ edge }) => edge === number)
        const title = process === 'running' ? 'Kill' : 'Start'
        return (
          <tr key={number}>
            <td class="day">
              <a href={`#network/${address}`}>
                <b>{number}</b> <span class="optional">{address}</span>
              </a>
            </td>
            {columns.map(column => (
              <td key={column} class={classOf(column)}>
                {cells[column](edge, experiment)}
              </td>
            ))}
            <td class="actions">
              <DevnetButton
                class={process === 'running' ? 'danger' : 'main'}
                label={`${title} edge ${number}`}
                isDisabled={process === 'starting'}
                press={() => act(`${title.toLowerCase()}?edge=${number}`)}
              >
                {title}
              </DevnetButton>
            </td>
          </tr>
        )
      })}
    </Table>
  )
}

function processState({ process, isAnswering }: DevnetEdge): [text: string, tone: Tone] {
  if (process === 'starting') return ['starting', 'info']
  if (process === 'running') return isAnswering ? ['running', 'good'] : ['silent', 'warning']
  return isAnswering ? ['external', 'info'] : ['exited', 'bad']
}
