// Follows what the containers of an application print, and the warnings of the cluster about them.

import type { CoreV1Event } from '@kubernetes/client-node/dist/gen/models/CoreV1Event.js'
import type { V1Pod } from '@kubernetes/client-node/dist/gen/models/V1Pod.js'
import { delay } from '../../../../base/io/clock.ts'
import { containerOf } from '../kubernetes/rollout.ts'
import { createPacer } from '../limit-byte-rate.ts'
import { type ClusterApi, pathOf } from './cluster-api.ts'

/** The rest waits in the files of the node. */
const bytesPerSMax = 64 * 1024
const lineCharactersMax = 8000
const flushMs = 3000

interface Followed {
  readonly pod: string
  /** Container whose log has been read to the end. */
  endedId: string | undefined
  /** A new connection repeats lines, so those up to this time are dropped. */
  lastAt: string
  reading: Promise<void> | undefined
}

export class ClusterLogs {
  readonly #api: ClusterApi
  readonly #namespace: string
  readonly #onLine: (service: string, text: string) => void
  readonly #followed = new Map<string, Followed>()
  readonly #closed = new AbortController()
  #warnings: ReadonlySet<string | undefined> | undefined

  constructor(api: ClusterApi, namespace: string, onLine: (service: string, text: string) => void) {
    this.#api = api
    this.#namespace = namespace
    this.#onLine = onLine
  }

  /** Call it whenever the pod has been read. A connection that has broken off is opened again then. */
  follow(service: string, pod: V1Pod | undefined): void {
    const status = containerOf(pod)
    if (status?.containerID === undefined) return
    const name = pod!.metadata!.name!
    let followed = this.#followed.get(service)
    if (followed?.pod !== name) followed = { pod: name, endedId: undefined, lastAt: '', reading: undefined }
    this.#followed.set(service, followed)
    const { containerID: id, state, lastState } = status
    if (followed.reading !== undefined || followed.endedId === id) return
    const previousId = lastState?.terminated?.containerID ?? id
    const read = async (): Promise<void> => {
      if (previousId !== id && followed.endedId !== previousId) {
        followed.endedId = previousId
        await this.#read(service, followed, 'previous')
      }
      await this.#read(service, followed, 'follow')
      if (state?.running) return
      followed.endedId = id
      const { message } = state?.terminated ?? lastState?.terminated ?? {}
      if (message) this.#onLine(service, message)
    }
    followed.reading = read()
      .catch(() => {})
      .finally(() => (followed.reading = undefined))
  }

  /** Passes on the warnings that are new since the last call, and returns their reasons. The first call has none. */
  async readWarnings(): Promise<string[]> {
    const all = await this.#api.list<CoreV1Event>('Event', this.#namespace, { fieldSelector: 'type=Warning' })
    const fresh = all.filter(({ metadata }) => this.#warnings?.has(metadata.uid) === false)
    this.#warnings = new Set(all.map(({ metadata }) => metadata.uid))
    for (const { involvedObject, message } of fresh)
      this.#onLine('cluster', `${involvedObject.name}: ${message}`)
    return fresh.map(({ reason }) => `${reason}`)
  }

  /** Waits a little for the last lines of containers that have ended. */
  async flush(): Promise<void> {
    await Promise.race([
      Promise.all([...this.#followed.values()].map(({ reading }) => reading)),
      delay(flushMs, this.#closed.signal),
    ])
  }

  close(): void {
    this.#closed.abort()
  }

  async #read(service: string, followed: Followed, mode: 'previous' | 'follow'): Promise<void> {
    const { pod, lastAt } = followed
    const { signal } = this.#closed
    const query = new URLSearchParams({ [mode]: 'true', timestamps: 'true' })
    if (lastAt !== '') query.set('sinceTime', lastAt)
    const response = await this.#api.open(
      'GET',
      `${pathOf('Pod', this.#namespace, pod)}/log?${query}`,
      signal,
    )
    const take = (line: string): void => {
      const [, at, text] = /^(\d{4}-\S+) (.*)$/s.exec(line) ?? []
      if (at === undefined || at <= lastAt) return
      followed.lastAt = at
      this.#onLine(service, text!.slice(0, lineCharactersMax))
    }
    const pace = createPacer(bytesPerSMax)
    let rest = ''
    for await (const part of response.setEncoding('utf8')) {
      const lines = (rest + part).split('\n')
      rest = lines.pop()!.slice(0, 2 * lineCharactersMax)
      lines.forEach(take)
      const waitMs = pace(part.length, performance.now())
      if (waitMs > 0) await delay(waitMs, signal)
    }
    take(rest)
  }
}
