// An application as a machine runs it.

import type { PublishedApplication } from './applications.ts'
import type { Instance } from './io/run-application.ts'

/** A published version, with the owner whose data it uses. */
export interface Deployment extends PublishedApplication {
  readonly name: string
  /** The key of services/tenures.ts. */
  readonly tenure: string
}

export interface Running extends Deployment {
  readonly instance: Instance
  readonly pod: string
}
