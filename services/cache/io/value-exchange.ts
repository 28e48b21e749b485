// Sends the questions about values to other edges, and answers theirs, through the encrypted channel.

import { peerApi } from '../../../base/api/peers.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../host.ts'
import type { Answer, Question } from '../edge-messages.ts'
import { type ChannelOptions, EdgeChannel } from './edge-channel.ts'

export interface ValueExchange {
  readonly routes: Routes
  /** Faults: net/unreachable, store/full. */
  ask(peer: string, question: Question): Promise<Answer>
}

export const answerMs = 1500

export function createValueExchange(
  { peers, date }: Host,
  serves: ChannelOptions['serves'],
  answer: (question: Question) => Promise<Answer>,
): ValueExchange {
  const edgeOf = (peer: string) => peers.live().find(edge => edge.peer === peer)
  const channel = new EdgeChannel({ ...peers, serves, now: date, isEdge: peer => edgeOf(peer) !== undefined })
  return {
    async ask(peer, question) {
      const edge = edgeOf(peer)
      if (edge === undefined) throw new Fault('net/unreachable', 'the edge has just left')
      try {
        return await channel.ask(peer, question, async sealed => {
          const body = await callEdge(edge, peerApi.values, { ...sealed, timeoutMs: answerMs })
          return { answer: Buffer.from(body.answer, 'base64'), isKeyKept: body.isKeyKept }
        })
      } catch (cause) {
        if (!isFault(cause) || cause.code === 'store/full') throw cause
        // An edge of an earlier version stores no values, and a dishonest one may answer anything.
        throw new Fault('net/unreachable', cause.message, { cause })
      }
    },
    // The caller's proof is checked in the same step that opens the question and seals the answer.
    routes: serve(
      peerApi.values,
      {
        caller: 'edge',
        check: async ({ fields, bytes }) =>
          channel.respond(fieldValue(fields, 'authorization') ?? '', await bytes(), answer),
      },
      ({ caller: sealed }) => ({ ...sealed, answer: Buffer.from(sealed.answer).toString('base64') }),
    ),
  }
}
