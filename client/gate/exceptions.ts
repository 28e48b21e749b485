// The checks of the gate, and the exceptions that an owner states as `CHECK` or `CHECK:PATTERN`.

const fileChecks = [
  'changed-immutable',
  'ignored-files',
  'image-secrets',
  'leftover-files',
  'lfs-pointers',
  'lost-protection',
] as const
const checks = [
  ...fileChecks,
  'project-root',
  'mistyped-rules',
  'no-start-page',
  'older-commit',
  'other-environment',
  'renamed-store',
  'unfinished-merge',
] as const

export type Check = (typeof checks)[number]

export function exceptionErrors(allow: readonly string[]): string[] {
  return allow.flatMap(entry => {
    const name = entry.split(':', 1)[0]
    if (!checks.some(check => check === name)) return `"${name}" is not a check; use ${checks.join(', ')}`
    return entry === name || fileChecks.some(check => check === name) ? [] : `"${name}" takes no path`
  })
}

/** Returns patterns in .gitignore syntax. */
export function allowedPatterns(allow: readonly string[], check: Check): string[] {
  return allow.flatMap(entry => (entry.startsWith(`${check}:`) ? entry.slice(check.length + 1) : []))
}

/** Returns the exception for exactly this file or folder. */
export function exceptionFor(check: Check, path: string): string {
  return `${check}:/${path.replace(/[\\*[\]]| $/g, '\\$&')}`
}
