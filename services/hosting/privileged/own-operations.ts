// The operations of the hosting runtime that belong to none of its parts.

import * as v from 'valibot'
import { defineOperations } from './operation.ts'

export const runtimeOperations = defineOperations('runtime', {
  /** Fails with the reason if this machine cannot run containers. */
  check: { request: v.object({}), response: v.object({ version: v.string() }) },
  /** Ends all containers, and unmounts all disks. Volumes keep their data. */
  endAll: { request: v.object({}) },
})
