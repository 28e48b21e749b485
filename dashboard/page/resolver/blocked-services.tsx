// The choice of services that are blocked by name.

import { useState } from 'preact/hooks'
import type { ServiceChoice } from '../../../local-resolver/api/rules.ts'
import { Problem } from '../controls/states.tsx'
import { useAnswer } from '../use-polling.tsx'

interface ServiceFieldProps {
  readonly ids: readonly string[]
  readonly onChange: (ids: string[]) => void
}

const pollMs = 2000

export function ServiceField({ ids, onChange }: ServiceFieldProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="whole" onToggle={event => setOpen(event.currentTarget.open)}>
      <summary class="breaks">Blocked services: {ids.join(', ') || 'none'}</summary>
      {isOpen && <Services ids={ids} onChange={onChange} />}
    </details>
  )
}

/** The request makes the resolver download the list. */
function Services({ ids, onChange }: ServiceFieldProps) {
  const { answer, problem, retry } = useAnswer<ServiceChoice>('/services', '', 0, pollMs)
  if (answer === undefined) return <Problem text={problem} retry={retry} />
  const chosen = new Set(ids.map(id => id.toLowerCase()))
  const unknown = [...chosen]
    .filter(id => !answer.services.some(service => service.id === id))
    .map(id => ({ id, name: `${id} (not in the list)` }))
  const toggle = (id: string): void =>
    onChange(chosen.has(id) ? ids.filter(other => other.toLowerCase() !== id) : [...ids, id])
  return (
    <>
      {answer.isLoading ? (
        <p class="loading">Downloading the list of services</p>
      ) : (
        <Problem text={answer.problem} />
      )}
      <div class="service-choice">
        {[...unknown, ...answer.services].map(({ id, name }) => (
          <label key={id} class="check breaks">
            <input type="checkbox" checked={chosen.has(id)} onChange={() => toggle(id)} />
            {name}
          </label>
        ))}
      </div>
    </>
  )
}
