// The health of all origins, records, services and applications, for the parts of an edge that report it.

import type { TargetHealth } from '../../base/api/health.ts'

export class Targets {
  #source: () => readonly TargetHealth[] = () => []

  /** Returns the state that the edges agree on, failing targets first. It is empty until the checks have started. */
  list(): readonly TargetHealth[] {
    return this.#source()
  }

  readFrom(source: () => readonly TargetHealth[]): void {
    this.#source = source
  }
}
