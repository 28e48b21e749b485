// `inxt resolver block` and `unblock` take one domain, but the settings of the same names take lists.

import { statSync } from 'node:fs'

/** Returns how to add a list, if `typed` may be one: an existing file, or a URL with a path. */
export function listAdvice(typed: string, setting: 'block' | 'unblock'): string | undefined {
  if (typed.includes('://')) {
    const hasPath = (URL.parse(typed)?.pathname.length ?? 0) > 1
    return hasPath
      ? `To add a list, enter its URL on the page, or under "${setting}:" in resolver.yaml.`
      : undefined
  }
  return isFile(typed)
    ? `To add a list, copy the file beside resolver.yaml, and name it there under "${setting}:".`
    : undefined
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}
