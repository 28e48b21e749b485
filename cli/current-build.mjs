// Checks whether `dist/` was built from the present sources. A checkout then starts from it, which takes half the CPU
// time of loading 2,000 single modules. This is plain JavaScript, because loading TypeScript takes longer than the
// check.
//
// A file counts as unchanged if the time of its last change (ctime) is, which no program can set: a version that is
// restored with its old date counts as changed too.

import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

// Test inputs: none
const root = dirname(import.meta.dirname)
const launcher = join('cli', 'inxt.mjs')
const recordFile = join(root, 'dist', 'build.json')

/** With `commit`, also whether packages of this build name it. */
export function isBuildCurrent(commit) {
  try {
    const { sources, commit: built } = JSON.parse(readFileSync(recordFile, 'utf8'))
    if (commit !== undefined && built !== commit) return false
    // npm sets the mode of the launcher whenever it links it, which changes its ctime.
    if (!readFileSync(join(root, launcher)).equals(readFileSync(join(root, 'dist', launcher)))) return false
    return Object.entries(sources).every(([path, at]) => changedAt(path) === at)
  } catch {
    return false
  }
}

/** Call it before the first file in `dist/` changes. */
export function forgetBuild() {
  rmSync(recordFile, { force: true })
}

/** Call it after the last one. If a source has changed since `startedAt`, the build may contain either version. */
export function recordBuild(paths, startedAt, commit) {
  const sources = Object.fromEntries(Array.from(paths, path => [path, changedAt(path)]))
  if (Object.values(sources).some(at => at >= startedAt)) return
  writeFileSync(recordFile, JSON.stringify({ commit, sources }))
}

function changedAt(path) {
  return statSync(`${root}/${path}`).ctimeMs
}
