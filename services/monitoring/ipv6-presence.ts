// Tracks whether the machine has the IPv6 address at which visitors reach this edge.

import { addressCheckMs, isMissingIpv6 } from '../../base/io/missing-address.ts'
import type { Settings } from '../../config/all-settings.ts'
import { listenAddresses } from '../../config/listen-addresses.ts'

/** Time for the listeners of all threads to open before DNS names a returned address. */
const settleMs = 3 * addressCheckMs

export class Ipv6Presence {
  isMissing = false
  readonly #announced: string
  readonly #listening: readonly string[]
  /** False behind address translation, where the machine never has the announced address. */
  #isLocal: boolean
  #missedAt = Number.NEGATIVE_INFINITY

  constructor(settings: Settings) {
    this.#announced = settings['edge.ipv6']
    this.#listening = listenAddresses(settings).filter(address => address.includes(':'))
    this.#isLocal = this.#listening.includes(this.#announced)
  }

  async check(now: number): Promise<void> {
    if (this.#announced === '' || this.#listening.length === 0) return
    if (!(await isMissingIpv6(this.#announced))) this.#isLocal = true
    else if (this.#isLocal || (await Promise.all(this.#listening.map(isMissingIpv6))).every(Boolean))
      this.#missedAt = now
    this.isMissing = now < this.#missedAt + settleMs
  }
}
