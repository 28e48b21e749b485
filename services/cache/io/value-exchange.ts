// Sends the questions about values to other edges, and answers theirs, through the encrypted channel.

import { valuesPath } from '../../../base/api/edge.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { requestEdge } from '../../../base/io/edge-client.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { collect } from '../../../edge/semantics/body.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import type { Host } from '../../host.ts'
import type { Answer, Question } from '../edge-messages.ts'
import { type ChannelOptions, EdgeChannel } from './edge-channel.ts'

export interface ValueExchange {
  readonly routes: Routes
  /** Faults: net/unreachable, store/full. */
  ask(peer: string, question: Question): Promise<Answer>
}

interface AnswerBody {
  /** The encrypted answer in base64. */
  readonly answer: string
  readonly isKeyKept?: boolean
}

/** The largest value fits, with its base64 form and the encryption. */
const messageBytesMax = 2 * 1024 * 1024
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
          const body = await requestEdge<AnswerBody>(edge, valuesPath, { ...sealed, timeoutMs: answerMs })
          return { answer: Buffer.from(`${body.answer}`, 'base64'), isKeyKept: body.isKeyKept === true }
        })
      } catch (cause) {
        if (!isFault(cause) || cause.code === 'store/full') throw cause
        // An edge of an earlier version stores no values, and a dishonest one may answer anything.
        throw new Fault('net/unreachable', cause.message, { cause })
      }
    },
    routes: {
      [`POST ${valuesPath}`]: {
        bytesMax: messageBytesMax,
        async answer({ fields, body }) {
          const authorization = fieldValue(fields, 'authorization') ?? ''
          const sealed = await channel.respond(authorization, await collect(body, messageBytesMax), answer)
          const json: AnswerBody = { ...sealed, answer: Buffer.from(sealed.answer).toString('base64') }
          return { status: 200, json }
        },
      },
    },
  }
}
