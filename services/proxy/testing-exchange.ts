// Test fixture: the questions between edges, in memory.

import { Fault } from '../../base/fault.ts'
import type { Host } from '../host.ts'
import type { OpenExchange } from './edge-exchange.ts'

export class TestExchange {
  /** Edges that can neither send nor receive messages. */
  readonly cutOff = new Set<string>()
  readonly #answers = new Map<string, (question: never, from: string) => unknown>()

  of({ peers: { self } }: Host): OpenExchange {
    return (_, answer) => {
      this.#answers.set(self, answer)
      return async (peer, question) => {
        if (this.cutOff.has(peer) || this.cutOff.has(self)) throw new Fault('net/unreachable', 'cut off')
        return this.#answers.get(peer)!(question as never, self) as never
      }
    }
  }
}
