// Asks whether an application answers at the socket of its instance.

import { http } from '../../../base/io/node-http.ts'
import type { Instance } from '../deployment.ts'

const checkMs = 3000
/** An instance counts as failing after this many failed checks in a row. */
const failuresMax = 3
/** An application that answers so slowly is busy, whatever it waits for. */
export const slowMs = 1000

/** Without a path, any response is enough. */
export function answers(socketPath: string, health: string): Promise<boolean> {
  return new Promise(resolve => {
    const options = {
      socketPath,
      path: health || '/',
      agent: false,
      timeout: checkMs,
      headers: { host: 'localhost' },
    }
    const request = http.request(options, response => {
      response.destroy()
      resolve(health === '' || response.statusCode! < 400)
    })
    request.once('timeout', () => request.destroy())
    request.once('error', () => resolve(false))
    request.end()
  })
}

/** The state of an instance, as the checks of its entrance give it. */
export class EntranceHealth {
  state: ReturnType<Instance['state']> = 'starting'
  readonly #now: () => number
  #changedAt: number
  #failures = 0

  constructor(now: () => number) {
    this.#now = now
    this.#changedAt = now()
  }

  get stateMs(): number {
    return this.#now() - this.#changedAt
  }

  get isSilent(): boolean {
    return this.#failures >= failuresMax
  }

  add(isHealthy: boolean): void {
    this.#failures = isHealthy ? 0 : this.#failures + 1
    if (isHealthy && this.state !== 'running') this.begin('running')
    else if (this.isSilent && this.state === 'running') this.begin('failing')
  }

  begin(state: EntranceHealth['state']): void {
    this.state = state
    this.#changedAt = this.#now()
  }
}
