// Asks which edges DNS names for a reader, and why.

import { useEffect, useState } from 'preact/hooks'
import type { WhyResponse } from '../../base/api/edge.ts'
import { ask } from '../api.ts'
import { Problem } from '../controls/states.tsx'
import { msText } from '../format-text.ts'
import { useNetwork } from './network-state.tsx'

const repeatMs = 2000

interface AnswerProps {
  readonly answer: WhyResponse | undefined
  readonly setAnswer: (answer: WhyResponse | undefined) => void
}

export function Answer({ answer, setAnswer }: AnswerProps) {
  const { suffix } = useNetwork()
  const [firstQuestion] = useState({ name: `${suffix}.` })
  const [problem, setProblem] = useState('')
  // The first question is the page's own. Every network answers for its suffix.
  const [question, setQuestion] = useState<Readonly<Record<string, string>>>(firstQuestion)
  // Asked again and again, so that the page shows how the answer changes when an edge is lost.
  useEffect(() => {
    let timer = 0
    let isOver = false
    const repeat = async (): Promise<void> => {
      try {
        setAnswer(await ask<WhyResponse>('/why', question))
        setProblem('')
      } catch (error) {
        setAnswer(undefined)
        if (question === firstQuestion) return
        setProblem((error as Error).message)
      }
      if (!isOver) timer = window.setTimeout(repeat, repeatMs)
    }
    void repeat()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [question, setAnswer])
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = [...new FormData(event.currentTarget as HTMLFormElement)]
    const given = fields.filter(([, value]) => value !== '').map(([key, value]) => [key, `${value}`])
    setQuestion({ ...firstQuestion, ...Object.fromEntries(given) })
  }
  return (
    <>
      <form onSubmit={submit}>
        <label>
          Site <input name="name" placeholder="mysite" size={14} />
        </label>
        <label>
          Address of the reader <input name="client" placeholder="198.51.100.7" size={16} />
        </label>
        <button type="submit">Ask</button>
      </form>
      <Problem text={problem} />
      {!answer && !problem && (
        <p class="none">
          Enter a site to see the edges that DNS names, and why. Without an address, the reader is this
          machine.
        </p>
      )}
      {answer && (
        <table>
          <thead>
            <tr>
              <th>Edge</th>
              <th>In the answer</th>
              <th class="number">Distance</th>
              <th class="number optional">Load</th>
              <th class="number optional">Reputation</th>
            </tr>
          </thead>
          <tbody>
            {answer.candidates.map(({ address, isChosen, reason, rttMs, load, reputation }) => (
              <tr key={address}>
                <td>{address}</td>
                <td class={isChosen ? 'good' : ''}>{isChosen ? `yes, ${reason}` : `no, ${reason}`}</td>
                <td class="number">{rttMs === null ? 'unknown' : msText(rttMs)}</td>
                <td class="number optional">{load === null ? '' : `${Math.round(100 * load)} %`}</td>
                <td class="number optional">
                  {reputation.evidence.length === 0 ? 'new' : reputation.score.toFixed(2)}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  )
}
