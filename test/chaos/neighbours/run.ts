// A neighbours run: ordinary visitors and resolvers alone, then beside clients that misuse edges in every known way.
//
// Usage: `run.ts [--minutes N] [--quiet SHARE] [--only TEXT] [--rate FACTOR] [--costs] [--json]`.
// SHARE is that of the time without misuse, and TEXT selects kinds of misuse. The exit code is 1 if an ordinary request
// failed, its p99 more than doubled, or the memory of an edge goes on growing. With `--costs`, each kind runs alone
// (costs.ts).

import { execFileSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { edgeApi } from '../../../base/api/edge.ts'
import { delay } from '../../../base/io/clock.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { namespaceMissing } from '../../conformance/tools.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../../private-network.ts'
import { costsText, measureCosts } from './costs.ts'
import { falseName } from './misuse-overlay.ts'
import { type MisuseProcess, openMisuse } from './misuse-process.ts'
import { clientRange, type MisuseTarget, type Neighbourhood, openNeighbourhood } from './network.ts'
import {
  type CpuUsage,
  delaysOf,
  failuresOf,
  growthOf,
  type Load,
  type NeighboursReport,
  type Phase,
  reportText,
} from './report.ts'
import { noFigures, readPages, resolveNames } from './visitors.ts'
import { cpuSecondsOf, mainThreadTimesOf, watchEdges } from './watch.ts'

const pagesPerS = 200
const queriesPerS = 2000
/** After each change, caches warm up and connections open. Requests in this time count only if they fail. */
const settlingMsMax = 5000
/** A busy machine can be slow. */
const timeoutMs = 60_000

export interface RunOptions extends Pick<MisuseTarget, 'only' | 'rate'> {
  readonly quietMs: number
  readonly misusedMs: number
}

export async function runNeighbours(
  { network, greedyWallet, pages, scripts }: Neighbourhood,
  misuse: MisuseProcess,
  { quietMs, misusedMs, only, rate }: RunOptions,
  say: (line: string) => void,
): Promise<NeighboursReport> {
  const { edges } = network
  const settlingMs = Math.min(settlingMsMax, (quietMs + misusedMs) / 4)
  let load = noLoad()
  const settling = [load]
  const over = new AbortController()
  const common = { edges, signal: over.signal }
  const readers = [
    readPages({ ...common, perS: rate * pagesPerS, figures: () => load.pages }, pages),
    resolveNames({ ...common, perS: rate * queriesPerS, figures: () => load.names }),
  ]
  const measure = async (ms: number): Promise<Phase> => {
    await delay(settlingMs)
    const measured = (load = noLoad())
    const ended = new AbortController()
    const { samples } = watchEdges(
      edges.map(edge => ({ ...edge, pid: () => edge.pid })),
      ended.signal,
    )
    const usage = await usageDuring(edges, ms)
    ended.abort()
    settling.push((load = noLoad()))
    return { ...measured, ...usage, samples }
  }
  const quiet = await measure(quietMs)
  say('the misuse begins')
  const stopMisuse = misuse.start({ network, greedyWallet, scripts, only, rate })
  const misused = await measure(misusedMs)
  const errors = await Promise.all(edges.map(edge => brokenPromises(edge, edges)))
  const attempts = await stopMisuse()
  over.abort()
  await Promise.all(readers)
  const early = settling.flatMap(({ pages, names }) => [...pages.failures, ...names.failures])
  return { quiet, misused, misuse: attempts, errors: [...errors.flat(), ...early] }
}

function noLoad(): Load {
  return { pages: noFigures(), names: noFigures() }
}

/** Measures the CPU time that the edges use during the next `spanMs`. */
async function usageDuring(edges: readonly NetworkEdge[], spanMs: number): Promise<CpuUsage> {
  const read = async () => {
    const threads = await Promise.all(edges.map(({ pid }) => mainThreadTimesOf(pid)))
    const used = await Promise.all(edges.map(({ pid }) => cpuSecondsOf(pid)))
    return {
      usedS: used.reduce((sum, one) => sum + one, 0),
      waitingS: threads.reduce((sum, { waitingS }) => sum + waitingS, 0),
    }
  }
  const [before, startedAt] = [await read(), performance.now()]
  await delay(spanMs)
  const [after, seconds] = [await read(), (performance.now() - startedAt) / 1000]
  return {
    cores: (after.usedS - before.usedS) / seconds,
    waitingShare: (after.waitingS - before.waitingS) / seconds / edges.length,
  }
}

/** The status names no client, and no edge stores names that the registry does not prove. */
async function brokenPromises(edge: NetworkEdge, edges: readonly NetworkEdge[]): Promise<string[]> {
  const status = await callEdge(edge, edgeApi.status, { timeoutMs })
  const peers = new Set([...edges.map(({ address }) => address), ...status.members.map(({ host }) => host)])
  const clients = (JSON.stringify(status).match(/198\.18\.\d+\.\d+/g) ?? []).filter(
    address => !peers.has(address),
  )
  const { records } = await callEdge(edge, edgeApi.records, { query: { key: falseName(0) }, timeoutMs })
  return [
    ...clients.map(client => `the status of ${edge.address} names the client ${client}`),
    ...(records.length > 0 ? [`${edge.address} returned a name without a proof`] : []),
  ]
}

if (import.meta.main) {
  enterPrivateNetwork()
  const missing = namespaceMissing() || (!isNetworkPrivate() && 'needs a network namespace of its own')
  if (missing) throw new Error(missing)
  execFileSync('ip', ['address', 'add', clientRange, 'dev', 'lo'])
  const { values } = parseArgs({
    options: {
      minutes: { type: 'string', default: '10' },
      quiet: { type: 'string', default: '0.2' },
      only: { type: 'string', default: '' },
      rate: { type: 'string', default: '1' },
      costs: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
    },
  })
  await using stack = new AsyncDisposableStack()
  const stop = (): void => void stack.disposeAsync().finally(() => process.exit(1))
  for (const event of ['SIGINT', 'SIGTERM']) process.once(event, stop)
  const say = (line: string): void => console.error(`${Math.round(performance.now() / 1000)} s  ${line}`)
  const misuse = await openMisuse(stack)
  const neighbourhood = await openNeighbourhood(stack)
  say(`${neighbourhood.network.edges.length} edges serve`)
  const [spanMs, quietShare] = [60_000 * Number(values.minutes), Number(values.quiet)]
  const options = { spanMs, only: values.only, rate: Number(values.rate) }
  if (values.costs) {
    console.log(costsText(await measureCosts(neighbourhood, misuse, options)))
    await stack.disposeAsync()
    process.exit()
  }
  // At lower rates, other programs use the machine, and nothing would be left.
  if (options.rate >= 1) misuse.yieldCpus()
  const phases = { quietMs: quietShare * spanMs, misusedMs: (1 - quietShare) * spanMs }
  const report = await runNeighbours(neighbourhood, misuse, { ...options, ...phases }, say)
  const [failures, growth, delays] = [failuresOf(report), growthOf(report), delaysOf(report)]
  if (values.json) console.log(JSON.stringify({ failures, growth, misuse: report.misuse }))
  else console.log([reportText(report), '', ...failures, ...growth, ...delays].join('\n'))
  process.exitCode = failures.length + growth.length + delays.length > 0 ? 1 : 0
}
