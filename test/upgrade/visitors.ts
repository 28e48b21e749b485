// Visitors who go on reading during an upgrade, and the log of its stages.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'

const pauseMs = 500
const failuresShown = 20
let stage = ''

export function beginStage(name: string): void {
  stage = name
  console.log(`${Math.round(performance.now() / 1000)} s: ${name}`)
}

/** Resolvers and browsers try the next server only if one is down. A wrong answer counts. */
export async function firstAnswer<Edge, Answer>(
  edges: readonly Edge[],
  get: (edge: Edge) => Promise<Answer>,
): Promise<Answer> {
  const errors: string[] = []
  for (const edge of edges) {
    try {
      return await get(edge)
    } catch (error) {
      errors.push(`${error}`)
    }
  }
  throw new Error(`none of ${edges.length} edges answers: ${errors.join('; ')}`)
}

/** Each edge has a visitor who asks it first. A visit fails by rejecting. */
export class Visitors<Edge> implements AsyncDisposable {
  readonly #over = new AbortController()
  readonly #loops: readonly Promise<void>[]
  readonly #failures: string[] = []
  #visits = 0

  constructor(edges: readonly Edge[], visit: (order: readonly Edge[]) => Promise<void>) {
    this.#loops = edges.map(async first => {
      const order = [first, ...edges.filter(edge => edge !== first)]
      for (const { signal } = this.#over; !signal.aborted; await delay(pauseMs, signal)) {
        await visit(order).catch(({ message }: Error) => this.#failures.push(`${stage}: ${message}`))
        this.#visits++
      }
    })
  }

  /** Ends the visits. */
  async requireNoFailure(): Promise<void> {
    await this[Symbol.asyncDispose]()
    console.log(`${this.#visits} visits, ${this.#failures.length} failures`)
    assert.deepEqual(this.#failures.slice(0, failuresShown), [])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#over.abort()
    await Promise.all(this.#loops)
  }
}
