// The state of a request that is repeated while a page is open, and what the page shows of it.

export interface ShownAnswer<Answer> {
  /** Path and query of the URL. */
  readonly question: string
  readonly answer: Answer | undefined
  /** Why the last attempt failed, or empty. */
  readonly problem: Error | string
}

/** Keeps the last answer to the same question, whose view may contain a half-filled form or a running action. */
export function afterFailure<Answer>(
  before: ShownAnswer<Answer>,
  question: string,
  problem: Error | string,
): ShownAnswer<Answer> {
  return { question, answer: before.question === question ? before.answer : undefined, problem }
}
