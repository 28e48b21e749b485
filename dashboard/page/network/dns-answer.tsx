// Asks which edges DNS names for a client, and why.

import { useState } from 'preact/hooks'
import type { WhyResponse } from '../../../base/api/edge.ts'
import { submitting } from '../controls/fields.tsx'
import { Table } from '../controls/layout.tsx'
import { Problem } from '../controls/states.tsx'
import { msText } from '../format-text.ts'
import { useAnswer } from '../use-polling.tsx'

/** The question is repeated, so that the page shows how the answer changes when an edge is lost. */
const repeatMs = 2000
const heads = ['In the answer', 'Distance:number', 'Load:number optional', 'Reputation:number optional']

/** `firstName` is asked for until the visitor types a name. */
export function useDnsAnswer(firstName: string) {
  const [typed, setTyped] = useState<Readonly<Record<string, string>>>()
  const query = new URLSearchParams({ name: firstName, ...typed })
  const { answer, problem } = useAnswer<WhyResponse>('/why', `${query}`, 0, repeatMs)
  // The suffix of an open network has no address, which says nothing about the edges.
  const isUseless = typed?.['name'] === undefined && answer?.addresses.length === 0
  return { answer: problem || isUseless ? undefined : answer, problem: typed ? problem : '', setTyped }
}

export function Answer({ answer, problem, setTyped }: ReturnType<typeof useDnsAnswer>) {
  const submit = submitting(({ name, client }) =>
    setTyped({ ...(name && { name }), ...(client && { client }) }),
  )
  return (
    <>
      <form onSubmit={submit}>
        <label>
          Site <input name="name" placeholder="mysite" size={14} />
        </label>
        <label>
          Address of the client <input name="client" placeholder="198.51.100.7" size={16} />
        </label>
        <button type="submit">Ask</button>
      </form>
      <Problem text={problem} />
      {!answer && !problem && (
        <p class="none">
          Enter a site to see the edges that DNS returns, and why. Without an address, the client is this
          machine.
        </p>
      )}
      {answer && (
        <Table heads={[`Edge for ${answer.name.replace(/\.$/, '')}`, ...heads]}>
          {answer.candidates.map(({ address, isChosen, reason, rttMs, isMeasured, load, reputation }) => (
            <tr key={address}>
              <td>{address}</td>
              <td class={isChosen ? 'good' : ''}>{isChosen ? `yes, ${reason}` : `no, ${reason}`}</td>
              <td class="number">
                {rttMs === null ? 'unknown' : msText(rttMs)}
                {rttMs !== null && !isMeasured && <div class="soft">estimated</div>}
              </td>
              <td class="number optional">{load === null ? '' : `${Math.round(100 * load)} %`}</td>
              <td class="number optional">
                {reputation.evidence.length === 0 ? 'new' : reputation.score.toFixed(2)}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  )
}
