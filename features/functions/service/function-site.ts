// The version of a site that a process runs, and when two requests can share a process.

import type { SecretValues } from '../../../services/function-files/options-file.ts'

export interface FunctionSite {
  readonly label: string
  readonly root: string
  readonly owner: string
  /** Key of the owner's data; changes only with `owner`. */
  readonly tenure: string
  readonly secrets: SecretValues
  readonly isPreview?: boolean | undefined
  /** Whether this version runs beside the live one. */
  readonly isBeside?: boolean
}

/** A new process replaces the one in the same slot. */
export function slotOf({ label, root, isPreview, isBeside }: FunctionSite): string {
  return isBeside ? `${label} ${root} ${isPreview}` : label
}

/** A process keeps the code, the owner and the secrets that it was started with. */
export function versionOf({ root, owner, secrets }: FunctionSite): string {
  return `${root} ${owner} ${secrets.version}`
}

export function isSame(one: FunctionSite, other: FunctionSite): boolean {
  return one.root === other.root && one.owner === other.owner && one.secrets.version === other.secrets.version
}
