// Sends the questions about values to other edges, and answers theirs, over the channel between edges.

import { Fault, isFault } from '../../../base/fault.ts'
import { PeerRequests } from '../../../overlay/io/peer-requests.ts'
import type { Host, Peers } from '../../host.ts'
import { type Answer, decodeAnswer, decodeQuestion, encodeMessage, type Question } from '../edge-messages.ts'

interface ExchangeHost {
  readonly peers: Pick<Peers, 'channel'>
  readonly log: Pick<Host['log'], 'error'>
}

export interface ValueExchange {
  /** Faults: net/unreachable, store/full. */
  ask(peer: string, question: Question): Promise<Answer>
}

export const answerMs = 1500
/** A page of keys with their metadata is the largest message. */
const messageBytesMax = 16 * 1024 * 1024

/** `serves` says whether an edge may send a kind of question about the values of a site. */
export function createValueExchange(
  { peers, log }: ExchangeHost,
  serves: (site: string, edge: string, kind: Question['kind']) => boolean,
  answer: (question: Question) => Promise<Answer>,
): ValueExchange {
  const respond = async (bytes: Uint8Array, from: string): Promise<Uint8Array> => {
    const question = decodeQuestion(bytes)
    if (serves(question.site, from, question.kind)) return encodeMessage(await answer(question))
    throw new Fault('access/denied', `the requesting edge does not serve ${question.site}`)
  }
  const requests = new PeerRequests(peers.channel, {
    name: 'values',
    bytesMax: messageBytesMax,
    timeoutMs: answerMs,
    answer: respond,
    onBug: err => log.error({ err }, 'a request for values failed because of a bug'),
  })
  return {
    async ask(peer, question) {
      try {
        return decodeAnswer(await requests.ask(peer, encodeMessage(question)))
      } catch (cause) {
        if (!isFault(cause) || cause.code === 'store/full') throw cause
        // A dishonest edge may answer anything.
        throw new Fault('net/unreachable', cause.message, { cause })
      }
    },
  }
}
