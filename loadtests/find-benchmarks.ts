// Finds the benchmarks that an argument of `npm run bench` names.

import { globSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the benchmark whose name is `word`, or else all whose path contains it. Paths start at the repository. */
export function findBenchmarks(word: string): string[] {
  const all = globSync('loadtests/**/*.bench.ts', { cwd: join(import.meta.dirname, '..') }).sort()
  const named = all.filter(path => `/${path}`.endsWith(`/${word}.bench.ts`))
  return named.length > 0 ? named : all.filter(path => path.includes(word))
}
