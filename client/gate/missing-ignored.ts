// Finds live files that are kept out of git on purpose, and that a version lacks because it comes from another clone.

import type { FileChange } from '../publish/compare-versions.ts'
import { type Finding, matcherOf } from './gate.ts'

/** `patterns` are the exceptions to `ignored-files`. `isOwn` tells whether this clone or token published the site. */
export async function findMissingIgnored(
  changes: readonly FileChange[],
  patterns: readonly string[],
  isOwn: () => Promise<boolean>,
): Promise<Finding[]> {
  const isExempt = matcherOf(patterns)
  const pathsOf = (kind: FileChange['change']) =>
    changes.flatMap(({ path, change }) => (change === kind && isExempt(path) ? path : []))
  const [added, removed] = [pathsOf('added'), pathsOf('removed')]
  if (removed.length === 0) return []
  // A file may have a new name, as those of a bundler have after each change.
  const mayBeRenamed = matcherOf(patterns.filter(pattern => added.some(matcherOf([pattern]))))
  const [replaced, lost] = [removed.filter(mayBeRenamed), removed.filter(path => !mayBeRenamed(path))]
  const finding = {
    check: 'leftover-files',
    what: 'The live site would lose files that are kept out of git',
    advice: 'To keep them, copy them from the clone that published them, or publish from there.',
    isTemporary: true,
  } as const
  const findings = (await isOwn())
    ? [{ ...finding, paths: lost, advice: 'To keep them, put them back.', isQuestion: true }]
    : [
        { ...finding, paths: lost },
        { ...finding, paths: replaced, isQuestion: true },
      ]
  return findings.filter(({ paths }) => paths.length > 0)
}
