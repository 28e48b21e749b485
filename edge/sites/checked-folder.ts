// The path at which an edge asks an origin whether it answers.

import { isAction } from '../../base/smoke-test-paths.ts'
import type { Redirect } from './redirects.ts'

/** Returns the folder that a rule sends visitors to, because the origin may serve nothing else. */
export function checkedFolder({ to: [first] }: Redirect): string {
  const start = first?.name === undefined ? (first?.text ?? '') : ''
  const folder = /^\/([^?]*\/)?/.exec(start)?.[0] ?? '/'
  return isAction(folder) ? '/' : folder
}
