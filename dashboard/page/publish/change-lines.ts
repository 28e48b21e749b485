// The lines that show which files of a site change.

import { sizeText } from '../../../base/bytes.ts'
import type { FileChange } from '../../../client/publish/compare-versions.ts'
import { codeFile, encryptedPath } from '../../../client/publish/internal-paths.ts'

const signs = { added: '+', changed: '~', removed: '-' } as const

function lineOf({ path, change, bytes, bytesBefore }: FileChange): string {
  if (path === codeFile) return `${signs[change]} server code`
  if (change === 'changed') return `~ ${path} (${sizeText(bytesBefore)} → ${sizeText(bytes)})`
  return change === 'added' ? `+ ${path} (${sizeText(bytes)})` : `- ${path}`
}

/** Collapses the encrypted files into a single first line. */
export function changeLines(changes: readonly FileChange[]): string[] {
  const lines = changes.filter(({ path }) => !encryptedPath.test(path)).map(lineOf)
  if (lines.length === changes.length) return lines
  const { change = 'changed' } = changes.find(({ path }) => path === '_private/index') ?? {}
  return [`${signs[change]} functions or protected files (encrypted)`, ...lines]
}
