// Turns the repeated results of one check into a state.

export interface CheckResult {
  readonly state: 'healthy' | 'failing' | 'not-checked'
  /** A healthy result may have a remark. */
  readonly reason: string
  /** Whether time ran out, which an overloaded checker may have caused itself. */
  readonly isTimeout?: boolean
  /** Whether the server may simply not know the host that was asked for. */
  readonly mayBeOtherHost?: boolean
  /** Whether TLS failed for that host. */
  readonly isOfHost?: boolean
  /** Whether the check took a TLS handshake, which costs several times the bytes and time of the rest. */
  readonly usedTls?: boolean
  /** Whether visitors are served in spite of the failure. */
  readonly isServing?: boolean
}

export const healthy: CheckResult = { state: 'healthy', reason: '' }
export const failing = (reason: string): CheckResult => ({ state: 'failing', reason })
export const notChecked = (reason: string): CheckResult => ({ state: 'not-checked', reason })

export interface Thresholds {
  /** Failures in a row until the target counts as failing. */
  readonly failures?: number | undefined
  readonly successes?: number | undefined
  /** A target that flaps must pass more often, up to this many checks. */
  readonly successesMax?: number | undefined
}

/** Earlier failures are forgotten after this many passed checks. */
const steadyAfter = 60

export class CheckResults {
  readonly #failures: number
  readonly #successesMin: number
  readonly #successesMax: number
  #isFailing: boolean
  #streak = 0
  #lastPassed = true
  #successesNeeded: number

  constructor({ failures = 2, successes, successesMax = 32 }: Thresholds = {}, isFailing = false) {
    this.#failures = failures
    this.#successesMin = successes ?? 2
    this.#successesMax = successes ?? successesMax
    this.#successesNeeded = this.#successesMin
    this.#isFailing = isFailing
  }

  get isFailing(): boolean {
    return this.#isFailing
  }

  add(hasPassed: boolean): void {
    this.#streak = hasPassed === this.#lastPassed ? this.#streak + 1 : 1
    this.#lastPassed = hasPassed
    if (!hasPassed && !this.#isFailing && this.#streak >= this.#failures) this.#isFailing = true
    else if (hasPassed && this.#isFailing && this.#streak >= this.#successesNeeded) {
      this.#isFailing = false
      this.#successesNeeded = Math.min(this.#successesMax, 2 * this.#successesNeeded)
    } else if (hasPassed && !this.#isFailing && this.#streak >= steadyAfter)
      this.#successesNeeded = this.#successesMin
  }
}
