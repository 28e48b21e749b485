// The recordings of releases: one folder for each, named after its version.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Only the newest releases have all of these. Older ones keep their data, and what that data must show. */
export type RecordedFile =
  | 'release.json'
  | 'commands.txt'
  | 'settings.txt'
  | 'exports.txt'
  | 'routes.txt'
  | 'responses.json'
  | 'outputs.json'
  | 'data.tar.gz'
  | 'without-team.tar.gz'

// Test inputs: test/releases
export const folderOfRelease = (version: string): string => join(import.meta.dirname, version)

/** Returns the versions whose recordings have the file, of which there is at least one. */
export function releasesWith(file: RecordedFile): string[] {
  const versions = globSync(`*/${file}`, { cwd: import.meta.dirname }).map(path => dirname(path))
  assert.ok(versions.length > 0, `no recording has ${file}`)
  return versions.sort()
}

export function readRecorded(version: string, file: RecordedFile): string {
  return readFileSync(join(folderOfRelease(version), file), 'utf8')
}

/** Reads a file whose lines have the form `name: rest`. */
export function readRows(version: string, file: RecordedFile): [name: string, rest: string][] {
  const lines = readRecorded(version, file).trim().split('\n')
  return lines.map(line => {
    const [, name, rest] = /^(.*?):(?: (.*))?$/.exec(line) ?? assert.fail(`${version}/${file}: ${line}`)
    return [name!, rest ?? '']
  })
}
