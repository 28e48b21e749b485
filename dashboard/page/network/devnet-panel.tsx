// The page Network of a devnet: one experiment for each mechanism, the state of the edges, and what a visitor gets.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { DevnetOverview, Visit } from '../../overviews/devnet-overview.ts'
import { send } from '../api.ts'
import { Card, Choice, SiteLink } from '../controls/layout.tsx'
import { Badge, Loading, Problem, type Tone } from '../controls/states.tsx'
import { Figures } from '../figure-row.tsx'
import { msText } from '../format-text.ts'
import { useAnswer, useRound } from '../use-polling.tsx'
import { DevnetEdges } from './devnet-edges.tsx'
import { Experiment } from './devnet-experiment.tsx'
import { experimentTexts, type Mechanism } from './experiment-texts.ts'

const repeatMs = 400
const mechanismItem = 'inxt-experiment'

/** Keeps the chosen tab across a reload. */
function useMechanism(): [Mechanism, (mechanism: Mechanism) => void] {
  const [chosen, setChosen] = useState(() => sessionStorage.getItem(mechanismItem) ?? '')
  const choose = (mechanism: Mechanism): void => {
    sessionStorage.setItem(mechanismItem, mechanism)
    setChosen(mechanism)
  }
  return [Object.hasOwn(experimentTexts, chosen) ? (chosen as Mechanism) : 'gossip', choose]
}

export function DevnetPanel({ map }: { readonly map: (named: Visit['named']) => ComponentChildren }) {
  const [round, reload] = useRound()
  const { answer: devnet, problem } = useAnswer<DevnetOverview>('/devnet', '', round, repeatMs)
  const [mechanism, setMechanism] = useMechanism()
  const [refusal, setRefusal] = useState('')
  // The top of the page already says that the devnet has exited, and its last state would be untrue.
  if (problem !== '') return null
  if (devnet === undefined) return <Loading />
  const act = (route: string): void => {
    setRefusal('')
    send(`/devnet/${route}`).then(reload, (error: Error) => setRefusal(error.message))
  }
  const choices = [{ name: 'gossip' as const }, ...devnet.experiments].map(
    ({ name }) => [name, experimentTexts[name].title] as const,
  )
  return (
    <>
      <Card
        class="wide devnet experiments"
        title="Experiments"
        tools={<Choice label="Mechanism" choices={choices} value={mechanism} choose={setMechanism} />}
      >
        <Problem text={refusal} />
        <Experiment mechanism={mechanism} devnet={devnet} act={act} />
      </Card>
      <div class="wide grid devnet edges">
        <Card
          title="Edges"
          note={
            'Each edge is a process on this machine. “Reputation” is its lowest rating by another edge, “Site” says ' +
            `whether it stores ${devnet.host}, and “Path” names its part of a shared index, the P-Grid.`
          }
        >
          <DevnetEdges devnet={devnet} watched={experimentTexts[mechanism].columns} act={act} />
        </Card>
        {map(devnet.visits.at(-1)!.named)}
      </div>
      <Visitor {...devnet} />
    </>
  )
}

function Visitor({ host, url, edges, visits }: DevnetOverview) {
  const { named, edge, problem, tookMs } = visits.at(-1)!
  const served = visits.filter(visit => visit.edge !== undefined).length
  const numbers = edges.filter(({ address }) => named.includes(address)).map(({ number }) => number)
  const note = (
    <>
      While this page is open, the devnet keeps asking the DNS of nearby edges for{' '}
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
          ['DNS returned the edges', numbers.join(', ') || 'none', numbers.length > 0 && 'answers rotate'],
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
