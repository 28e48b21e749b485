// Fuzzing guided by coverage: inputs that reach new code are kept and changed further.
//
// Inputs run in batches, after which V8 reports the code that ran for the first time. Only then the batch is halved
// until the responsible inputs are found. The longer nothing is new, the larger the batches. An input may return
// normally or throw a Fault. Everything else is a finding, which is reported once for each place in the code, with a
// shortened input.

import { isFault } from '../../base/fault.ts'
import { integerBelow, type Random } from '../../base/random.ts'
import type { Block, Coverage } from './coverage.ts'
import { type Mutator, pick } from './mutators.ts'

/** A function under test. Other suites can add targets with the same four fields. */
export interface Target {
  readonly name: string
  readonly seeds: readonly Uint8Array[]
  readonly mutators: readonly Mutator[]
  /** May throw a Fault. Any other exception, or more CPU time than `runMsMax`, is a finding. */
  readonly run: (bytes: Uint8Array) => void
}

export interface Finding {
  readonly what: string
  readonly input: Uint8Array
}

export interface Outcome {
  readonly executions: number
  readonly corpus: readonly Uint8Array[]
  readonly findings: readonly Finding[]
}

export interface LoopOptions {
  readonly random: Random
  readonly coverage: Coverage
  /** Called before each batch with the number of inputs so far. */
  readonly goesOn: (executions: number) => boolean
  readonly onFinding?: (finding: Finding) => void
}

const runMsMax = 250
const batchMax = 2048
const changesMax = 6
const findingsMax = 50

export function fuzz(target: Target, options: LoopOptions): Outcome {
  const { random, coverage } = options
  const corpus: Uint8Array[] = target.seeds.map(seed => new Uint8Array(seed))
  const findings = new Map<string, Finding>()
  let executions = 0
  const run = (inputs: readonly Uint8Array[]): void => {
    for (const input of inputs) {
      executions++
      const what = problemOf(target, input)
      if (what === undefined || findings.has(what) || findings.size >= findingsMax) continue
      const finding = { what, input: smaller(input, other => problemOf(target, other) === what) }
      findings.set(what, finding)
      options.onFinding?.(finding)
    }
  }
  /** Returns those of `inputs` that reach some of `blocks`. One of them reached each block. */
  const reaching = (inputs: readonly Uint8Array[], blocks: readonly Block[]): Uint8Array[] => {
    if (blocks.length === 0) return []
    if (inputs.length === 1) return [...inputs]
    const [first, second] = [inputs.slice(0, inputs.length >> 1), inputs.slice(inputs.length >> 1)]
    run(first)
    const byFirst = coverage.again(blocks)
    const others = blocks.filter(block => !byFirst.includes(block))
    return [...reaching(first, byFirst), ...reaching(second, others)]
  }
  run(corpus)
  coverage.fresh()
  for (let size = 64; options.goesOn(executions);) {
    const inputs = Array.from({ length: size }, () => changed(corpus, target.mutators, random))
    run(inputs)
    const blocks = coverage.fresh()
    corpus.push(...reaching(inputs, blocks))
    size = blocks.length > 0 ? 64 : Math.min(batchMax, 2 * size)
  }
  return { executions, corpus, findings: [...findings.values()] }
}

/** Half of the time one of the latest inputs, because code beside a new block is often new too. */
function changed(corpus: readonly Uint8Array[], mutators: readonly Mutator[], random: Random): Uint8Array {
  const latest = Math.min(corpus.length, 32)
  const isLatest = random.next() < 0.5
  const at = isLatest ? corpus.length - 1 - integerBelow(random, latest) : integerBelow(random, corpus.length)
  let bytes = new Uint8Array(corpus[at]!)
  for (let left = 1 + integerBelow(random, changesMax); left > 0; left--) {
    bytes = new Uint8Array(pick(random, mutators)(bytes, random, pick(random, corpus)))
  }
  return bytes
}

/** The error of a run, with its place in our code; undefined if the run was correct. */
function problemOf(target: Target, input: Uint8Array): string | undefined {
  const before = workedMs()
  try {
    target.run(input)
  } catch (error) {
    return isFault(error) ? undefined : textOf(error)
  }
  if (workedMs() - before <= runMsMax) return undefined
  return `took longer than ${runMsMax} ms`
}

/** CPU time of this thread, which a busy machine does not change. */
function workedMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

function textOf(error: unknown): string {
  if (!(error instanceof Error)) return `threw ${String(error)}`
  const place = /\/((?:base|resolver|edge|content|overlay|cli|test)\/[^\s)]+)/.exec(error.stack ?? '')?.[1]
  return `${error.name}: ${error.message.split('\n')[0]} at ${place}`
}

/** Shortens `input` while `isSame` holds, by ever smaller pieces. */
function smaller(input: Uint8Array, isSame: (input: Uint8Array) => boolean): Uint8Array {
  let small = input
  for (let size = small.length >> 1; size > 0; size >>= 1) {
    for (let at = 0; at < small.length;) {
      const shorter = new Uint8Array(Buffer.concat([small.subarray(0, at), small.subarray(at + size)]))
      if (isSame(shorter)) small = shorter
      else at += size
    }
  }
  return small
}
