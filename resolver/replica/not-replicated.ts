// Ends a look-up that needs data which only the main thread has. The query is then passed to that thread.

/** One instance, because a stack trace takes longer than an answer. */
export const notReplicated = new Error('this thread lacks the data for the query')

export function leaveToMainThread(): never {
  throw notReplicated
}
