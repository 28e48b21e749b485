// Which long suites a command line and a list of changed files call for.

import { posix } from 'node:path'
import { importsOf } from '../changed/inputs.ts'
import { inLayer } from '../feature-layers.ts'
import type { Suite } from './suites.ts'

type Suites = Readonly<Record<string, Suite>>

export interface Selection {
  readonly names: readonly string[]
  /** Arguments for the only suite. */
  readonly args: readonly string[]
}

/** A change of these can break any suite. */
const sharedFiles = ['package-lock.json']

/** Returns the suite of that name, or else those whose names begin with it and a hyphen. */
export function suitesNamed(suites: Suites, word: string): string[] {
  if (Object.hasOwn(suites, word)) return [word]
  return Object.keys(suites).filter(name => name.startsWith(`${word}-`))
}

/** `words` are names of suites, or one name and its arguments. Without any, all suites are meant. */
export function selectByName(suites: Suites, words: readonly string[]): Selection {
  const all = Object.keys(suites)
  if (words.length === 0) return { names: all.filter(name => !suites[name]!.needsArguments), args: [] }
  const firstArgument = words.findIndex(word => suitesNamed(suites, word).length === 0)
  const named = firstArgument < 0 ? words : words.slice(0, firstArgument)
  const names = [...new Set(named.flatMap(word => suitesNamed(suites, word)))]
  const args = words.slice(named.length)
  if (args.length > 0 && names.length !== 1)
    throw new Error(
      `${args[0]} is no suite, and only a single suite takes arguments. --list shows the suites.`,
    )
  return { names, args }
}

/** `read` returns the text of a file, or undefined. All paths are relative to the root. */
export function coversChange(
  suite: Suite,
  changed: readonly string[],
  read: (path: string) => string | undefined,
): boolean {
  const programs = programsOf(suite)
  const imported = testFilesImportedBy(programs, read)
  // A suite's folder also holds files that it runs or reads without importing them.
  const ownFolder = posix.dirname(programs[0]!)
  const covered = [...sharedFiles, ...suite.covers, ...(ownFolder === 'test' ? [] : [ownFolder])]
  const isCovered = (path: string): boolean =>
    !path.endsWith('.test.ts') && covered.some(part => path === part || path.startsWith(`${part}/`))
  return changed.some(path => imported.has(path) || isCovered(path) || isCovered(inLayer(path)))
}

export function programsOf({ command, preparation = '' }: Suite): string[] {
  return `${command} ${preparation}`.split(' ').filter(word => word.endsWith('.ts'))
}

/** Returns the programs too. */
export function testFilesImportedBy(programs: readonly string[], read: (path: string) => string | undefined) {
  const found = new Set(programs)
  for (const file of found)
    for (const path of importsOf(file, read(file) ?? '')) if (path.startsWith('test/')) found.add(path)
  return found
}
