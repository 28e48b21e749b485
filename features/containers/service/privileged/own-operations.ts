// The operations of the hosting runtime that belong to none of its parts.

import * as v from 'valibot'
import { defineOperations } from './operation.ts'

export const runtimeOperations = defineOperations('runtime', {
  /** Fails with the reason if this machine cannot run containers. */
  check: { request: v.object({}) },
  /** Runs a container with a volume and a port, and removes it. */
  trial: { request: v.object({}) },
  /** Ends all containers, and deletes their images. Volumes keep their data. */
  clear: { request: v.object({}) },
})
