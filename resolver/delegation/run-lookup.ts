// Sends the questions of an iterative look-up. When an answer is overdue, the look-up goes on with the next server, and
// the answer still counts when it arrives.

import type { Message } from '../wire/message.ts'
import type { QuerySteps, Question, Received } from './iterative-lookup.ts'

/**
 * Resolves with the answer, or with undefined if there is none within `limitMs`, or before `signal` aborts. It calls
 * `onOverdue` when others should be asked too.
 */
export type Exchange = (
  question: Question,
  limitMs: number,
  onOverdue: () => void,
  signal?: AbortSignal,
) => Promise<Message | undefined>

/** One question put to the servers of a zone. */
interface Poll {
  open: number
  readonly arrived: Received[]
}

/** `leftMs` returns the time that the look-up still has. */
export function runLookup<T>(
  steps: QuerySteps<T>,
  exchange: Exchange,
  leftMs: () => number,
  signal?: AbortSignal,
): Promise<T> {
  const polls: Poll[] = []
  let awaited: { readonly poll: Poll; readonly question: Question | undefined } | undefined
  return new Promise((resolve, reject) => {
    const resume = (received: Received): void => {
      awaited = undefined
      try {
        const step = steps.next(received)
        if (step.done === true) resolve(step.value)
        else perform((polls[step.value.poll] ??= { open: 0, arrived: [] }), step.value.question)
      } catch (error) {
        reject(error)
      }
    }
    const perform = (poll: Poll, question: Question | undefined): void => {
      if (poll.arrived.length > 0 && question === undefined) resume(poll.arrived.shift())
      else if (question === undefined && poll.open === 0) resume(undefined)
      else {
        awaited = { poll, question }
        if (question !== undefined) send(poll, question)
      }
    }
    const send = (poll: Poll, question: Question): void => {
      const onOverdue = (): void => {
        if (awaited?.question === question) resume('overdue')
      }
      const onEnd = (message: Message | undefined): void => {
        poll.open--
        const received = message && { server: question.server, message }
        if (awaited?.poll !== poll) {
          if (received !== undefined) poll.arrived.push(received)
        } else if (received !== undefined || awaited.question === question || poll.open === 0)
          resume(received)
      }
      poll.open++
      exchange(question, leftMs(), onOverdue, signal).then(onEnd, reject)
    }
    resume(undefined)
  })
}
