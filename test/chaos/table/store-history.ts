// Redis clients at all edges count and take a lock at the same time. What they see must be linearizable.

import { Redis, ReplyError } from 'ioredis'
import { delay } from '../../../base/io/clock.ts'
import { firstViolation, type Operation, type State } from '../../../sim/services/linearizability.ts'

/** Returns the next state and the reply of Redis. */
type Model = (state: State, id: string) => [State, string | number | null]

const pauseMs = 150
const commands: readonly (readonly [words: string, model: Model])[] = [
  ['INCR count', state => [`${Number(state ?? 0) + 1}`, Number(state ?? 0) + 1]],
  ['SET lock ID NX', (state, id) => (state === undefined ? [id, 'OK'] : [state, null])],
  ['GET count', state => [state, state ?? null]],
  ['GET lock', state => [state, state ?? null]],
  ['DEL lock', state => [undefined, Number(state !== undefined)]],
]
let histories = 0

export class StoreHistory {
  readonly #name = `history ${histories++} `
  readonly #operations = new Map<string, Operation[]>()
  readonly #over = new AbortController()
  readonly #clients: Promise<void>[]

  constructor(urls: readonly string[]) {
    this.#clients = urls.map((url, i) => this.#use(url, i))
  }

  /** Throws if no order of all commands explains the replies. */
  async end(): Promise<void> {
    this.#over.abort()
    await Promise.all(this.#clients)
    const all = [...this.#operations.values()]
    const violations = all.flatMap(history => firstViolation(history)?.text ?? [])
    if (violations.length > 0) throw new Error(`the store is not linearizable: ${violations.join('; ')}`)
  }

  async #use(url: string, first: number): Promise<void> {
    // A command that is sent again after a lost connection would count twice, as with any Redis.
    const options = {
      enableOfflineQueue: false,
      autoResendUnfulfilledCommands: false,
      maxRetriesPerRequest: 0,
    }
    const client = new Redis(url, { ...options, commandTimeout: 10_000 }).on('error', () => {})
    for (let i = first; !this.#over.signal.aborted; i++) {
      await delay(pauseMs * Math.random())
      if (client.status === 'ready')
        await this.#record(client, `${first}.${i}`, ...commands[i % commands.length]!)
    }
    client.disconnect()
  }

  async #record(client: Redis, id: string, text: string, model: Model): Promise<void> {
    const [name, key, ...rest] = text.replace('ID', id).split(' ') as [string, string, ...string[]]
    const startAt = performance.now()
    const reply = await client.call(name, this.#name + key, ...rest).catch((error: Error) => error)
    const isUnknown = reply instanceof Error
    if (isUnknown && (reply instanceof ReplyError || name === 'GET')) return
    const history = this.#operations.get(key) ?? []
    this.#operations.set(key, history)
    history.push({
      text: `${text} of client ${id} returned ${reply}`,
      startAt,
      endAt: isUnknown ? Number.POSITIVE_INFINITY : performance.now(),
      apply(state) {
        const [next, expected] = model(state, id)
        return (isUnknown || reply === expected) && next
      },
    })
  }
}
