// Whether `dist/` was built from the present sources. A checkout starts from it then, which takes half the CPU
// time of loading 2,000 single modules. In plain JavaScript, because loading TypeScript would take longer than the
// check.
//
// A file counts as unchanged if the time of its last change (ctime) is, which no program can set: a version that is
// restored with its old date counts as changed too.

import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const root = dirname(import.meta.dirname)
const recordFile = join(root, 'node_modules', '.cache', 'inxt', 'build.json')

/** With `commit`, also whether packages of this build name it. */
export function isBuildCurrent(commit) {
  try {
    const { sources, commit: built } = JSON.parse(readFileSync(recordFile, 'utf8'))
    if (commit !== undefined && built !== commit) return false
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
  mkdirSync(dirname(recordFile), { recursive: true })
  writeFileSync(recordFile, JSON.stringify({ commit, sources }))
}

function changedAt(path) {
  return statSync(`${root}/${path}`).ctimeMs
}
