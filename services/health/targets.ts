// The health of all origins, records, services and applications, for the parts of an edge that report it. They start
// before the checks do, so `readFrom` and `updateWith` bind the checks late.

import type { TargetHealth } from './api/health.ts'

export class Targets {
  #update: (label: string) => Promise<void> = async () => {}
  #source: () => readonly TargetHealth[] = () => []

  /** Returns the state that the edges agree on, failing targets first. It is empty until the checks have started. */
  list(): readonly TargetHealth[] {
    return this.#source()
  }

  /** Brings the targets of a site up to date with its live version. */
  update(label: string): Promise<void> {
    return this.#update(label)
  }

  updateWith(update: (label: string) => Promise<void>): void {
    this.#update = update
  }

  readFrom(source: () => readonly TargetHealth[]): void {
    this.#source = source
  }
}
