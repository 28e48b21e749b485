// Whether the port for visitors answers. Without the owner's `health` path, it is only asked until it has opened.

/** `sick`: the port is open, but the owner's path gives an error or no response. */
export type Probe = 'closed' | 'sick' | 'well'

/** Consecutive failed checks after which a healthy ingress counts as unresponsive. */
const failuresMax = 3
/** Time from opening its port until a program must answer at the health path. */
const firstAnswerMs = 120_000

/** Health of the ingress during one run of its program. */
export class AppIngressHealth {
  isAnswering = false
  /** Time since which the owner's health check has been failing. */
  silentAt: number | undefined
  hasAnswered = false
  #failures = 0
  #openedAt: number | undefined

  add(probe: Probe, now: number): void {
    this.#failures = probe === 'well' ? 0 : this.#failures + 1
    if (probe !== 'closed') this.#openedAt ??= now
    if (probe === 'well') [this.isAnswering, this.hasAnswered, this.silentAt] = [true, true, undefined]
    else if (
      this.hasAnswered ? this.#failures >= failuresMax : now > (this.#openedAt ?? now) + firstAnswerMs
    ) {
      this.isAnswering = false
      this.silentAt ??= now
    }
  }
}
