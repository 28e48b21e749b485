// Detects failures that are caused by this edge: if many different providers fail at once, the likely cause is its own
// connection.
//
// The idea is that of Lifeguard (Dadgar, Phillips and Currey, DSN 2018): a machine that suspects all others is the
// suspect. While several providers have failed and none has delivered since the first failure, no provider is blamed
// and all timeouts are longer. One delivery ends that.

/** Two providers may fail together by chance, or because they share a machine. */
const peersMin = 3
const windowMs = 10_000
const peersMax = 1000

export class LocalFaultDetector {
  /** Time of each provider's last failure, oldest first. */
  readonly #failures = new Map<string, number>()

  failed(id: string, now: number): void {
    this.#failures.delete(id)
    this.#failures.set(id, now)
    if (this.#failures.size > peersMax) this.#failures.delete(this.#failures.keys().next().value!)
  }

  delivered(): void {
    this.#failures.clear()
  }

  /** Returns the providers that failed recently, if they are so many that this edge is the likely cause. */
  excused(now: number): readonly string[] {
    for (const [id, at] of this.#failures) {
      if (now - at <= windowMs) break
      this.#failures.delete(id)
    }
    return this.#failures.size >= peersMin ? [...this.#failures.keys()] : []
  }
}
