// An application as a machine runs it.

import type { PublishedApplication } from './applications.ts'
import type { Instance } from './io/run-application.ts'

/** A deployment is a published version together with the owner whose data it uses. */
export interface Deployment extends PublishedApplication {
  readonly name: string
  /** The owner's data is stored under this key (services/tenures.ts). */
  readonly tenure: string
}

export interface Running extends Deployment {
  readonly instance: Instance
  readonly pod: string
}
