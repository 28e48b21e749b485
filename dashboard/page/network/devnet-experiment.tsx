// One experiment of a devnet: its explanation, its button, and the timeline of what the edges did.

import type { DevnetEvent, DevnetExperiment, DevnetOverview } from '../../overviews/devnet-overview.ts'
import { Badge, Message } from '../controls/states.tsx'
import { clockText, sentenceText } from '../format-text.ts'
import { DevnetButton } from './devnet-button.tsx'
import { experimentTexts, type Mechanism } from './experiment-texts.ts'

interface ExperimentProps {
  readonly mechanism: Mechanism
  readonly devnet: DevnetOverview
  /** Posts to a route below /devnet/. */
  readonly act: (route: string) => void
}

/** What the button does next. */
interface Step {
  readonly edge: number | undefined
  readonly isUndo: boolean
  readonly isDisabled: boolean
  readonly route: string
}

const outcomes = {
  waiting: ['info', 'in progress'],
  shown: ['good', 'observed'],
  missed: ['bad', 'not observed in time'],
} as const

export function Experiment({ mechanism, devnet, act }: ExperimentProps) {
  const text = experimentTexts[mechanism]
  const state = devnet.experiments.find(({ name }) => name === mechanism)
  const { edge, isUndo, isDisabled, route } = state ? nextStep(state) : nextGossipStep(devnet)
  const [tone, outcome] = state?.outcome ? outcomes[state.outcome] : []
  const events = devnet.events.filter(({ experiment = mechanism }) => experiment === mechanism)
  return (
    <div class="pair">
      <div>
        <p class="soft">{text.explanation}</p>
        <p>{text.watch}</p>
        <p class="buttons">
          <DevnetButton class={isUndo ? '' : 'main'} isDisabled={isDisabled} press={() => act(route)}>
            {(isUndo ? text.undo : text.begin)(edge === undefined ? 'an edge' : `edge ${edge}`)}
          </DevnetButton>
          <span role="status">{tone && <Badge tone={tone}>{outcome}</Badge>}</span>
        </p>
        {state?.obstacle && (
          <p class="warning">
            <Message text={sentenceText(state.obstacle)} />
          </p>
        )}
      </div>
      <div class="timeline">
        <h3>What happens</h3>
        <Events key={mechanism} events={events} />
      </div>
    </div>
  )
}

function nextStep({ name, edge, candidates: [best], obstacle }: DevnetExperiment): Step {
  if (edge !== undefined) return { edge, isUndo: true, isDisabled: false, route: `undo?experiment=${name}` }
  const route = `begin?experiment=${name}&edge=${best}`
  return { edge: best, isUndo: false, isDisabled: obstacle !== '' || best === undefined, route }
}

function nextGossipStep({ edges }: DevnetOverview): Step {
  const { number: edge, process } = edges.find(({ process }) => process !== 'running') ?? edges.at(-1)!
  const isUndo = process !== 'running'
  const route = `${isUndo ? 'start' : 'kill'}?edge=${edge}`
  return { edge, isUndo, isDisabled: process === 'starting', route }
}

function Events({ events }: { readonly events: readonly DevnetEvent[] }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls only what has the focus.
    <div class="events" role="log" aria-label="Events" tabIndex={0}>
      {events.length === 0 && (
        <p class="none">Nothing yet. What the edges do appears here, with the measured seconds.</p>
      )}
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
