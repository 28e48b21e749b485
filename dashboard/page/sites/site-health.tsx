// The health of the visitor's sites, for all pages below `#sites`, and the table of their targets.

import { createContext, type RenderableProps } from 'preact'
import { useContext } from 'preact/hooks'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { HealthState, TargetHealth } from '../../../services/health/api/health.ts'
import { effectText, stateWords } from '../../../services/health/api/target-text.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Card, Table } from '../controls/layout.tsx'
import { Badge, Message, Problem, type Tone } from '../controls/states.tsx'
import { sentenceText, timeText } from '../format-text.ts'
import { type Reading, useOperation } from '../wallet/use-operation.tsx'
import { hasBrowserWallet } from '../wallet/visitor.tsx'

const targetsShown = 200

const HealthContext = createContext<Reading<ResultOf<'site.health'>> | undefined>(undefined)

export const useHealth = (): Reading<ResultOf<'site.health'>> => useContext(HealthContext)!

export function WithHealth({ children }: RenderableProps<object>) {
  const health = useOperation('site.health', {}, { signs: true, isKept: false })
  // An earlier result would call a site healthy whose state is unknown.
  return (
    <HealthContext value={health.error ? { ...health, result: undefined } : health}>{children}</HealthContext>
  )
}

/** Explains why the badges cannot say what visitors get. */
export function HealthNotice() {
  const { result, error, reload } = useHealth()
  if (error || !hasBrowserWallet())
    return <Problem effect="The health of the sites is unknown" text={error} retry={reload} />
  return (
    <div class="notice info banner wide">
      <p>
        {result
          ? 'The health of your sites is as of your last signature.'
          : 'Only you can see the health of your sites. Your wallet signs the request, which costs nothing.'}
      </p>
      <button type="button" onClick={reload}>
        {result ? 'Check again' : 'Show the health'}
      </button>
    </div>
  )
}

const tones: Readonly<Record<HealthState, Tone>> = { healthy: 'good', failing: 'bad', 'not-checked': 'plain' }

/** Shows nothing if no target matches. */
export function Targets({ matches }: { readonly matches: (target: TargetHealth) => boolean }) {
  const targets = useHealth().result?.targets.filter(matches) ?? []
  if (targets.length === 0) return null
  return (
    <Card class="wide" title="Health checks">
      <Table class="rows targets" heads={['Target', 'State']}>
        {targets.slice(0, targetsShown).map(target => (
          <TargetRow key={target.id} {...target} />
        ))}
      </Table>
      {targets.length > targetsShown && (
        <p class="none">{targets.length - targetsShown} more are not shown.</p>
      )}
    </Card>
  )
}

function TargetRow(health: TargetHealth) {
  const { kind, name, target, check, state, reason, since, changes } = health
  return (
    <tr>
      <td>
        <b>{kind === 'origin' ? target : name}</b>
        <small>
          {[sentenceText(kind), kind === 'origin' ? target !== name && 'fallback' : target, check]
            .filter(Boolean)
            .join(' · ')}
        </small>
      </td>
      <td>
        <Badge tone={tones[state]}>{sentenceText(stateWords[state])}</Badge>{' '}
        <span class="soft" title={timeText(since)}>
          {agoText(since)}
        </span>
        {reason !== '' && (
          <div class="reason">
            <Message text={sentenceText(reason)} />
          </div>
        )}
        {state === 'failing' && <small>{effectText(health)}</small>}
        {changes.length > 1 && (
          <details>
            <summary>Last changes</summary>
            {changes.map(change => (
              <small key={change.at}>
                {timeText(change.at)}:{' '}
                <Message text={[stateWords[change.state], change.reason].filter(Boolean).join(', ')} />
              </small>
            ))}
          </details>
        )}
      </td>
    </tr>
  )
}
