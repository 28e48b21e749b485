// Which files a change can affect: those that have a changed file among their inputs, directly or through others.

import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { projectFiles } from './changed-files.ts'
import { inputsOf, isModule, wholeProject } from './inputs.ts'

/** The modules that have each file or folder as an input. */
export type Dependents = ReadonlyMap<string, readonly string[]>

/** Every test depends on the installed packages and on the runner. */
const commonInputs = ['package.json', 'package-lock.json', 'test/run.ts', 'test/group.ts']

export function readDependents(folder: string): Dependents {
  const modules = projectFiles(folder).filter(path => isModule(path) && existsSync(join(folder, path)))
  return dependentsOf(modules.map(path => [path, readFileSync(join(folder, path), 'utf8')]))
}

export function dependentsOf(modules: Iterable<readonly [path: string, text: string]>): Dependents {
  const dependents = new Map<string, string[]>()
  for (const [path, text] of modules)
    for (const input of new Set(inputsOf(path, text))) {
      if (!dependents.has(input)) dependents.set(input, [])
      dependents.get(input)!.push(path)
    }
  return dependents
}

/** Returns the test files that the changed files can affect. */
export function affectedTests(
  tests: readonly string[],
  changed: readonly string[],
  dependents: Dependents,
): string[] {
  // Whoever reads a folder does not run the tests in it.
  const namedBy = (path: string): string[] =>
    (path.endsWith('.test.ts') ? [path] : withFolders(path)).flatMap(one => dependents.get(one) ?? [])
  const withDependents = (paths: readonly string[]): Set<string> => {
    const found = new Set(paths)
    for (const path of found) for (const dependent of namedBy(path)) found.add(dependent)
    return found
  }
  // Tests run in the root, so any of them may read a file that no module names.
  const isUnknown = (path: string): boolean => !isModule(path) && namedBy(path).length === 0
  const direct = withDependents(changed)
  if (changed.some(isUnknown) || commonInputs.some(path => direct.has(path))) return [...tests]
  const doubtful = withDependents(changed.length > 0 ? (dependents.get(wholeProject) ?? []) : [])
  return tests.filter(test => direct.has(test) || doubtful.has(test))
}

/** Returns the path and the folders above it, without the root. */
function withFolders(path: string): string[] {
  return path === wholeProject ? [] : [path, ...withFolders(posix.dirname(path))]
}
