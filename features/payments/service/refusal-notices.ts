// Delays the refusal of unpaid sites. The edge leaves their DNS answers at once, but resolvers still send visitors.

import type { Clock } from '../../../base/io/clock.ts'

export class RefusalNotices {
  readonly #clock: Pick<Clock, 'after'>
  readonly #noticeMs: number
  readonly #onEnd: () => void
  readonly #notices = new Map<string, { hasEnded: boolean; readonly cancel: () => void }>()

  constructor(clock: Pick<Clock, 'after'>, noticeMs: number, onEnd: () => void) {
    this.#clock = clock
    this.#noticeMs = noticeMs
    this.#onEnd = onEnd
  }

  /** Starts a notice for each newly unpaid site, and forgets the sites that are paid again. */
  update(unpaid: ReadonlySet<string>): void {
    for (const [label, { cancel }] of this.#notices) {
      if (unpaid.has(label)) continue
      cancel()
      this.#notices.delete(label)
    }
    for (const label of unpaid.difference(this.#notices)) {
      const cancel = this.#clock.after(this.#noticeMs, () => {
        this.#notices.get(label)!.hasEnded = true
        this.#onEnd()
      })
      this.#notices.set(label, { hasEnded: false, cancel })
    }
  }

  hasEnded(label: string): boolean {
    return this.#notices.get(label)?.hasEnded ?? false
  }
}
