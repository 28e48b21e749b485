// Draws the question of a running operation, and the button that agrees.

import type { CostQuestion, Question } from '../../../client/operations/question.ts'
import { Message } from '../controls/states.tsx'
import { accountText } from '../format-text.ts'

export interface OpenQuestion {
  readonly asked: Question
  /** Warnings that the operation issued before asking. */
  readonly warnings: readonly string[]
  readonly answer: (isYes: boolean) => void
}

const weakens = (asked: Question): boolean => asked.kind === 'consent' && asked.weakens === true

export function QuestionView({ question: { asked, warnings } }: { readonly question: OpenQuestion }) {
  const paragraphs = [...warnings, ...(asked.kind === 'consent' ? (asked.details ?? []) : [])]
  return (
    <div class={weakens(asked) ? 'stack question notice problem' : 'stack question'}>
      {paragraphs.map(text => (
        <div key={text}>
          <Message text={text} />
        </div>
      ))}
      {asked.kind === 'cost' ? <Cost {...asked} /> : <b>{asked.text}</b>}
    </div>
  )
}

interface YesProps {
  readonly question: OpenQuestion
  readonly isDangerous?: boolean | undefined
}

/** The question may appear below the visible part of a long form. */
const reveal = (button: HTMLElement | null): void => button?.scrollIntoView({ block: 'nearest' })

export function YesButton({ question: { asked, answer }, isDangerous }: YesProps) {
  return (
    <button
      type="button"
      ref={reveal}
      class={isDangerous || weakens(asked) ? 'main danger' : 'main'}
      // The second click of a double click on the previous button is not consent.
      onClick={({ detail }) => detail < 2 && answer(true)}
    >
      {asked.kind === 'cost' ? 'Yes, pay' : 'Yes, continue'}
    </button>
  )
}

function Cost({ expenses, ethMax, gweiMax, payer, balance }: CostQuestion) {
  return (
    <>
      <table>
        <thead>
          <tr>
            <th scope="col">Cost</th>
            <th scope="col">ETH, about</th>
            <th scope="col">INXT</th>
          </tr>
        </thead>
        <tbody>
          {expenses.map(({ what, eth, inxt }) => (
            <tr key={what}>
              <td>{what}</td>
              <td>{eth}</td>
              <td>{inxt}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <p>
        You pay at most {ethMax} ETH for gas. {accountText(payer)} has {balance.eth} ETH
        {balance.inxt !== undefined && ` and ${balance.inxt} INXT`}.
      </p>
      {gweiMax !== undefined && (
        <p>
          Not all of the gas can be estimated yet. If more is needed, it costs at most {gweiMax} gwei per unit
          of gas.
        </p>
      )}
    </>
  )
}
