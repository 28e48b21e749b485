// Detects failures that are caused by this edge: if many different providers fail at once, the likely cause is its own
// connection.
//
// The idea is that of Lifeguard (Dadgar, Phillips and Currey, DSN 2018): a machine that suspects all others is the
// suspect. While several providers have failed and none has delivered since the first failure, no provider is blamed
// and all timeouts are longer. One delivery ends that.

export interface LocalFaultDetector {
  failed(id: string, now: number): void
  delivered(): void
  /** Returns the providers that failed recently, if they are so many that this edge is the likely cause. */
  excused(now: number): readonly string[]
}

/** Two providers may fail together by chance, or because they share a machine. */
const peersMin = 3
const windowMs = 10_000
const peersMax = 1000

export function createLocalFaultDetector(): LocalFaultDetector {
  /** The map holds the time of each provider's last failure. */
  const failures = new Map<string, number>()
  return {
    failed(id, now) {
      failures.delete(id)
      failures.set(id, now)
      if (failures.size > peersMax) failures.delete(failures.keys().next().value!)
    },
    delivered: () => failures.clear(),
    excused(now) {
      for (const [id, at] of failures) {
        if (now - at <= windowMs) break
        failures.delete(id)
      }
      return failures.size >= peersMin ? [...failures.keys()] : []
    },
  }
}
