// Names of a private network. A resolver has no key, so it gets neither storage proofs nor zones, and
// asks the edges about one name at a time.

import { nameMethod } from '../../registry-contract/built-in/public-methods.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import type { ProvenName } from '../../registry-contract/proofs/name-proof.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import type { EdgeTime } from './measure-edges.ts'

const edgesAsked = 3
/** Clients wait for 5 s. */
const timeoutMs = 1200

export class WithheldNames {
  readonly #rpc: Rpc
  readonly #near: () => readonly EdgeTime[]
  #requiresKeys = false

  constructor(rpc: Rpc, near: () => readonly EdgeTime[]) {
    this.#rpc = rpc
    this.#near = near
  }

  /** Returns undefined while the chain is public. The edge signs its answer. Faults of the chain. */
  async record(node: string): Promise<ProvenName | undefined> {
    const answer = await this.#rpc.request(nameMethod, [node])
    if (!('result' in answer) || answer.result === null) return undefined
    this.#requiresKeys = true
    return answer.result as ProvenName
  }

  /** Returns undefined while zones are public. Fault net/unreachable. */
  query(name: Name, type: number): Promise<Message> | undefined {
    const edges = this.#near().slice(0, edgesAsked)
    if (!this.#requiresKeys || edges.length === 0) return undefined
    return firstAnswer(edges, ({ edge: { address, dnsPort = 53 } }) =>
      queryDns({ server: address, port: dnsPort, name: nameText(name), type, timeoutMs }),
    )
  }
}
