// Rule 9: the network sends one message when an edge needs a person, and no second one before its end.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { until } from '../harness/processes.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'

export interface Incident {
  readonly kind: string
  readonly what: string
  readonly edge?: string
  readonly target?: string
}

interface Message {
  readonly id: string
  readonly text: string
  readonly began: readonly Incident[]
  readonly ended: readonly Incident[]
}

const keyOf = ({ kind, edge, target }: Incident): string => `${kind} ${target ?? edge}`

const port = 8080
/** A dead edge is reported after two and a half minutes, and such messages are a minute apart. */
const messageMs = 300_000

export class Messages {
  readonly url: string
  onIncident: ((phase: 'began' | 'ended', incident: Incident) => void) | undefined
  /** A sender that gets no answer repeats its message with the same id. */
  readonly #ids = new Set<string>()
  readonly #open = new Set<string>()
  readonly #forgotten = new Set<string>()
  #repeated: string | undefined

  private constructor(url: string) {
    this.url = url
  }

  static async open(
    address: string,
    stack: AsyncDisposableStack,
    log: (line: string) => void,
  ): Promise<Messages> {
    const messages = new Messages(`http://${address}:${port}/hook`)
    const server = createServer(async (request, response) => {
      const message = (await json(request).catch(() => undefined)) as Message | undefined
      if (message !== undefined) {
        log(`message: ${message.text.replaceAll('\n', ' ')}`)
        messages.#take(message)
      }
      response.end()
    })
    await once(server.listen(port, address), 'listening')
    stack.defer(() => server.close().closeAllConnections())
    return messages
  }

  /** Waits for a message about any of the hosts. */
  async requireReported(kind: string, ...hosts: readonly Host[]): Promise<void> {
    const isReported = async () =>
      hosts.some(({ address }) => this.#open.has(`${kind} ${address}`)) || undefined
    await until(`a message reports "${kind}" for ${hosts.join(' or ')}`, messageMs, isReported).catch(
      ({ message }: Error) => Promise.reject(new Violation(9, message)),
    )
  }

  /** Call it when an edge has stopped that could store its messages neither on its disk nor at another edge. */
  allowOneRepeatAboutDisk({ address }: Host): void {
    for (const key of [`disk ${address}`, `space ${address}`])
      if (this.#open.has(key)) this.#forgotten.add(key)
  }

  requireNoneRepeated(): void {
    if (this.#repeated !== undefined) throw new Violation(9, `"${this.#repeated}" was reported twice`)
  }

  #take({ id, began, ended }: Message): void {
    if (this.#ids.has(id)) return
    this.#ids.add(id)
    for (const one of began) this.onIncident?.('began', one)
    for (const one of ended) this.onIncident?.('ended', one)
    // A fault of the whole network is sent again when it spreads.
    for (const key of began.filter(({ edge, target }) => (edge ?? target) !== undefined).map(keyOf)) {
      const wasForgotten = this.#forgotten.delete(key)
      if (this.#open.has(key) && !wasForgotten) this.#repeated = key
      this.#open.add(key)
    }
    // An incident that was over before its message is in both lists.
    for (const one of ended) this.#open.delete(keyOf(one))
  }
}
