// Calls the webhook of an owner when all of its servers are down, and when one is back.

import type { BaseHost } from '../../../services/host.ts'
import type { PartnerWebhook } from '../../../services/partners/api.ts'
import type { Mirror } from './mirror.ts'

export interface OwnerNews {
  readonly owner: string
  readonly isDown: boolean
  /** Whether the traffic quota is used up, so that the host serves no sites. */
  readonly isOverTraffic: boolean
}

export interface AlarmOptions {
  readonly host: Pick<BaseHost, 'clock' | 'date' | 'mayBeTestRestore'>
  /** Whether this edge acts for its team. */
  readonly isInCharge: () => boolean
  /** Returns whether the webhook has taken the message. */
  readonly tell: (webhook: PartnerWebhook, news: OwnerNews) => Promise<boolean>
}

/** A restart of the owner's edge is no news. */
const reportAfterMs = 30_000
const retryMs = 60_000

export class OwnerAlarms {
  readonly #options: AlarmOptions
  readonly #retryAt = new WeakMap<Mirror, number>()

  constructor(options: AlarmOptions) {
    this.#options = options
  }

  /** Calls for one mirror must not overlap. */
  async report(owner: string, mirror: Mirror, isOverTraffic: boolean): Promise<void> {
    const { host, tell, isInCharge } = this.#options
    const { downSinceAt, isReported = false } = mirror.contact
    const isDown = downSinceAt !== undefined && (isReported || host.date() - downSinceAt >= reportAfterMs)
    if (isDown === isReported || host.clock.now() < (this.#retryAt.get(mirror) ?? 0)) return
    const webhook = mirror.copies.offer?.webhook
    const mustTell = webhook !== undefined && isInCharge() && !host.mayBeTestRestore()
    if (mustTell && !(await tell(webhook, { owner, isDown, isOverTraffic })))
      this.#retryAt.set(mirror, host.clock.now() + retryMs)
    else mirror.setReported(isDown)
  }
}
