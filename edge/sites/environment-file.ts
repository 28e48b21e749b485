// `_environment.json`, in which a version of a project records what it was built for. Only commands read it.

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'

export const environmentFile = '_environment.json'

export const builtForSchema = v.object({
  /** Absent for the production build of a project whose top-level settings are those of production. */
  environment: v.optional(v.string()),
  /** Set if the Worker refuses visitors, at some paths or at all. */
  isRestricted: v.optional(v.boolean()),
})
export type BuiltFor = Infer<typeof builtForSchema>

/** Environment of a Worker that has others too, and was built without `--env`. */
export const topLevel = 'top-level'
/** Environment of a build that was told that it is a preview. */
export const previews = 'previews'

export const isProduction = (environment: string): boolean => /^prod(uction)?$/.test(environment)
