// Questions and answers between edges, as JSON that both sides check.

import type { Infer, Schema } from '../../base/schema.ts'
import type { PeerId } from '../../overlay/peer-id.ts'

/** Faults: net/unreachable, bytes/malformed, and those with which the other edge refuses. */
export type Ask<Question, Answer> = (peer: PeerId, question: Question) => Promise<Answer>

/** Starts to answer other edges, and returns the function that asks them. */
export type OpenExchange = <Question extends Schema, Answer extends Schema>(
  schemas: { readonly question: Question; readonly answer: Answer },
  answer: (question: Infer<Question>, from: PeerId) => Infer<Answer> | Promise<Infer<Answer>>,
) => Ask<Infer<Question>, Infer<Answer>>
