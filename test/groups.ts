// All test files, and the processes that run them.
//
// The unit tests run in a few processes, because starting one for each of some 500 files takes longer than the tests.
// Most end-to-end files have a process of their own, and several run at once, because they wait for networks to form.

import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { inLayer } from './feature-layers.ts'
import longestFirst from './longest-first.json' with { type: 'json' }

export const root = join(import.meta.dirname, '..')
/** The next run starts with the files that failed in the last one. */
export const failedFile = join(root, 'node_modules', '.cache', 'inxt', 'failed-tests.json')
export const cpuTimesFile = join(dirname(failedFile), 'cpu-times.json')
export const durationsFile = join(dirname(failedFile), 'durations.json')

export type Kind = 'unit' | 'e2e'

const e2ePattern = /^test\/(e2e|conformance)\//
/** End-to-end tests that need only Node.js. */
const portable = ['three-uses', 'launcher', 'released-data'].map(e2eFile)
/** Files that share one devnet (test/e2e/suite-devnet.ts). */
const sharing = [
  'main-path',
  'https',
  'origin',
  'proxy',
  'browser',
  'publishing',
  'gate',
  'projects',
  'placement',
  'sale',
  'static-site-data',
  'ipfs',
].map(e2eFile)

/**
 * The folders of each process, the longest first. A file belongs to the last pattern that it matches. The fuzzer is
 * alone: its coverage of all code that is loaded takes three times as long beside other tests.
 */
const unitGroups = [
  /./,
  /^(resolver|services|features)\//,
  /^registry-contract\//,
  /^(edge|daemon|local-resolver)\//,
  /^(cli|client|dashboard)\//,
  /^(sim|overlay|content)\//,
  /^test\/fuzz\//,
  // Each of these changes the working directory and the environment of its process.
  /^test\/command-errors\./,
  /^test\/file-limits\./,
  // Measures the heap, which would shrink meanwhile as the code of earlier tests is freed.
  /^resolver\/changes\/memory-of-change\./,
  // Counts calls, for which V8 discards all optimised code.
  /^test\/request-cost\./,
  // Needs a process in which no other test has read the settings of an edge.
  /^client\/server\/own-edge-file\./,
]

function e2eFile(name: string): string {
  return `test/e2e/${name}.test.ts`
}

export function kindOf(file: string): Kind {
  return e2ePattern.test(file) ? 'e2e' : 'unit'
}

/** Whether the file needs root, a compiler or programs of Debian, and so belongs to `npm run test:system`. */
export function isSystemTest(file: string): boolean {
  return kindOf(file) === 'e2e' ? !portable.includes(file) : file.endsWith('.system.test.ts')
}

/** One list of files for each process, in the order in which they start. */
export function processesOf(files: readonly string[], kind: Kind): readonly (readonly string[])[] {
  const own = files.filter(file => kindOf(file) === kind)
  if (kind === 'e2e') {
    const together = sharing.filter(file => own.includes(file))
    // No long file must run alone at the end. One that is not listed may be long, so it starts first.
    const alone = own
      .filter(file => !sharing.includes(file))
      .sort((a, b) => longestFirst.indexOf(a) - longestFirst.indexOf(b))
      .map(file => [file])
    return together.length > 0 ? [together, ...alone] : alone
  }
  const groupOf = (file: string): number => unitGroups.findLastIndex(folders => folders.test(inLayer(file)))
  return Object.values(Object.groupBy(own, groupOf)).map(group => group!)
}

/** `shard` is `I/N`. The processes are dealt out in turn, so each shard gets long and short ones. */
export function shardOf<Process>(processes: readonly Process[], shard: string): Process[] {
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.map(Number) ?? []
  if (index < 1 || index > count) throw new Error(`--shard ${shard}: expected I/N with I from 1 to N`)
  return processes.filter((_, position) => position % count === index - 1)
}

/** Every test file below the given folders or files, relative to the root; all of them without any. */
export function testFiles(paths: readonly string[] = []): string[] {
  const all = globSync('**/*.test.ts', {
    cwd: root,
    exclude: ['node_modules/**', 'dist/**', '.inxt/**'],
  }).sort()
  const wanted = paths.map(path => path.replace(/^\.\//, '').replace(/\/$/, ''))
  if (wanted.length === 0) return all
  return all.filter(file => wanted.some(path => file === path || file.startsWith(`${path}/`)))
}

export function lastFailed(): readonly string[] {
  return readResults(failedFile) ?? []
}

/** Returns the CPU time of each file's last run, in milliseconds. */
export function lastCpuTimes(): Readonly<Record<string, number>> {
  return readResults(cpuTimesFile) ?? {}
}

/** Returns how long each file's last run took, in milliseconds. */
export function lastDurations(): Readonly<Record<string, number>> {
  return readResults(durationsFile) ?? {}
}

function readResults<Results>(file: string): Results | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return undefined
  }
}
