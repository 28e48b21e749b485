// What a test run prints: a line for each file when it ends, each failure at once and again at the end, the slowest
// tests, the skipped ones with their reasons, and the totals as the last line.

import type { EventData } from 'node:test'
import { inspect, styleText } from 'node:util'

/** The events of `run()` that matter here. */
type TestEvent =
  | { readonly type: 'test:pass'; readonly data: EventData.TestPass }
  | { readonly type: 'test:fail'; readonly data: EventData.TestFail }
  | {
      readonly type: 'test:stdout' | 'test:stderr' | 'test:diagnostic'
      readonly data: { readonly message: string }
    }

interface FileResult {
  readonly path: string
  passed: number
  failed: number
  skipped: number
  durationMs: number
  cpuMs?: number
}

interface TimedTest {
  readonly name: string
  readonly at: string
  readonly durationMs: number
}

export interface Totals {
  readonly isGood: boolean
  readonly failedFiles: readonly string[]
  /** CPU time of each file's tests and of the programs that they started, without that of its imports. */
  readonly cpuMs: Readonly<Record<string, number>>
  readonly durationsMs: Readonly<Record<string, number>>
}

export interface Report {
  /** The events of one process come in order; processes may alternate. */
  add(process: string, event: TestEvent): void
  /** Prints the last file of a process. Each of `files` whose end was not reported counts as failed. */
  endProcess(process: string, files: readonly string[]): void
  /** With `forbidsSkips`, a skipped test counts as a failure: CI installs whatever a test needs. */
  end(forbidsSkips: boolean): Totals
}

/** Start of the diagnostic in which test/group.ts reports the CPU time of a file, in milliseconds. */
export const cpuPrefix = 'CPU time: '

const slowestMax = 10

export function createReport(write: (text: string) => void, shortPath: (file: string) => string): Report {
  const current = new Map<string, FileResult>()
  const failures = createFailures(write)
  const slowest: TimedTest[] = []
  const skippedByReason = new Map<string, string[]>()
  const endedFiles = new Set<string>()
  const counts = { passed: 0, failed: 0, skipped: 0 }
  const cpuMs: Record<string, number> = {}
  const durationsMs: Record<string, number> = {}

  const endFile = (process: string): void => {
    const file = current.get(process)
    current.delete(process)
    if (file === undefined) return
    if (file.cpuMs !== undefined) cpuMs[file.path] = file.cpuMs
    write(fileLine(file))
  }
  const fileOf = (process: string, path: string): FileResult => {
    const file = current.get(process)
    if (file?.path === path) return file
    endFile(process)
    const next = { path, passed: 0, failed: 0, skipped: 0, durationMs: 0 }
    current.set(process, next)
    return next
  }
  const addResult = (process: string, data: EventData.TestPass | EventData.TestFail): void => {
    const { details, name, nesting, skip, todo } = data
    if (isProcess(data)) return
    // test/group.ts has a suite for each file, which ends after its tests.
    const isFile = nesting === 0
    const path = isFile ? name : shortPath(data.file ?? process)
    const file = fileOf(process, path)
    if (isFile) {
      file.durationMs = details.duration_ms
      durationsMs[path] = Math.round(details.duration_ms)
      endedFiles.add(path)
    }
    const at = isFile ? path : `${path}:${data.line ?? 0}`
    const error = 'error' in details && !todo ? details.error : undefined
    // A test or suite also fails with its subtests, which have been reported already.
    if (error !== undefined && /subtests? failed/.test(error.message)) return
    // The file cannot be imported, or one of its hooks failed.
    if (error !== undefined && details.type === 'suite') for (const sum of [counts, file]) sum.failed++
    if (error === undefined && (skip || todo)) {
      // A skipped suite does not declare its tests, so it counts as one.
      for (const sum of [counts, file]) sum.skipped++
      const reason = typeof skip === 'string' ? skip : 'no reason is given'
      skippedByReason.set(reason, [...(skippedByReason.get(reason) ?? []), `${at} ${name}`])
    } else if (details.type !== 'suite') {
      for (const sum of [counts, file]) sum[error ? 'failed' : 'passed']++
      slowest.push({ name, at, durationMs: details.duration_ms })
      slowest.sort((a, b) => b.durationMs - a.durationMs)
      slowest.length = Math.min(slowest.length, slowestMax)
    }
    if (error === undefined) return
    failures.add(path, isFile ? at : `${at} ${name}`, inspect(error.cause ?? error))
  }
  return {
    add(process, { type, data }) {
      if (type === 'test:pass' || type === 'test:fail') addResult(process, data)
      else if (type === 'test:stdout' || type === 'test:stderr') write(data.message)
      // Only such a diagnostic says why a process failed after its tests had passed.
      else if (type === 'test:diagnostic' && data.message.startsWith('Error: ')) write(`${data.message}\n`)
      else if (type === 'test:diagnostic' && data.message.startsWith(cpuPrefix)) {
        const file = current.get(process)
        if (file !== undefined) file.cpuMs = Number(data.message.slice(cpuPrefix.length))
      }
    },
    endProcess(process, files) {
      endFile(process)
      for (const file of files.filter(one => !endedFiles.has(one))) {
        counts.failed++
        failures.add(file, file, 'The process ended before all results of this file arrived.')
      }
    },
    end(forbidsSkips) {
      for (const process of [...current.keys()]) endFile(process)
      write(endText(slowest, skippedByReason, failures.texts))
      const { passed, failed, skipped } = counts
      write(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}\n`)
      const isGood = failed === 0 && failures.files.size === 0 && passed > 0 && !(forbidsSkips && skipped > 0)
      return { isGood, failedFiles: [...failures.files], cpuMs, durationsMs }
    },
  }
}

interface Failures {
  readonly texts: readonly string[]
  readonly files: ReadonlySet<string>
  /** Prints it at once. */
  add(file: string, title: string, error: string): void
}

function createFailures(write: (text: string) => void): Failures {
  const texts: string[] = []
  const files = new Set<string>()
  return {
    texts,
    files,
    add(file, title, error) {
      files.add(file)
      const text = `${styleText('red', '✖')} ${title}\n${indent(error)}\n`
      texts.push(text)
      write(text)
    },
  }
}

function endText(
  slowest: readonly TimedTest[],
  skippedByReason: ReadonlyMap<string, readonly string[]>,
  failures: readonly string[],
): string {
  const rows = slowest.map(
    ({ name, at, durationMs }) => `  ${msText(durationMs).padStart(7)}  ${at} ${name}\n`,
  )
  const slow = rows.length > 0 ? ['\nSlowest tests:\n', ...rows] : []
  const failed = failures.length > 0 ? ['\nFailed tests:\n', ...failures] : []
  const skipped = Array.from(
    skippedByReason,
    ([reason, tests]) => `\nNot run (${reason}):\n${indent(tests.toSorted().join('\n'))}\n`,
  )
  return [...slow, ...skipped, ...failed].join('')
}

/** If no test of a process has the wanted name, node:test reports the process itself. */
function isProcess({ details, nesting }: EventData.TestPass | EventData.TestFail): boolean {
  return nesting === 0 && details.type !== 'suite' && !('error' in details)
}

function msText(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}

function fileLine(file: FileResult): string {
  const isSkipped = file.passed === 0 && file.skipped > 0
  const mark = file.failed > 0 ? styleText('red', '✖') : isSkipped ? '-' : styleText('green', '✔')
  const cpu = file.cpuMs ? `, ${msText(file.cpuMs)} of CPU time` : ''
  return `${mark} ${file.path}  ${styleText('dim', `${countsText(file)}, ${msText(file.durationMs)}${cpu}`)}\n`
}

function countsText({ passed, failed, skipped }: FileResult): string {
  return `${passed} passed${failed > 0 ? `, ${failed} failed` : ''}${skipped > 0 ? `, ${skipped} skipped` : ''}`
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ')
}
