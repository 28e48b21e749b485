// The state of a request that is repeated while a page is open, and what the page shows of it.

export interface ShownAnswer<Answer> {
  /** The question is the path and the query of the URL. */
  readonly question: string
  readonly answer: Answer | undefined
  /** This says why the last attempt failed, or is empty. */
  readonly problem: string
}

/**
 * The last answer to the same question stays: what it shows may contain a form that the visitor fills in, or an action
 * that runs.
 */
export function afterFailure<Answer>(
  before: ShownAnswer<Answer>,
  question: string,
  problem: string,
): ShownAnswer<Answer> {
  return { question, answer: before.question === question ? before.answer : undefined, problem }
}
