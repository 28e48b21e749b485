// What each kind of misuse costs the edges: CPU time for each attempt, which hardly depends on other programs of
// the machine. One kind runs at a time, without ordinary clients; the cost of idle edges is subtracted.

import { delay } from '../../../base/io/clock.ts'
import { misuses } from './misuse.ts'
import type { MisuseProcess } from './misuse-process.ts'
import type { MisuseTarget, Neighbourhood } from './network.ts'
import { cpuSecondsOf, mainThreadTimesOf } from './watch.ts'

export interface Cost {
  readonly attemptsPerS: number
  /** Cores used by all edges together. */
  readonly edgeCores: number
  /** The threads that answer requests use this part of them. */
  readonly answeringCores: number
  readonly clientCores: number
}

/** After the publications, edges distribute their content. */
const settlingMs = 10_000
/** After each kind, edges finish what it began. */
const pauseMs = 2000

export async function measureCosts(
  { network, greedyWallet, scripts }: Neighbourhood,
  misuse: MisuseProcess,
  { spanMs, only, rate }: { readonly spanMs: number } & Pick<MisuseTarget, 'only' | 'rate'>,
): Promise<Readonly<Record<string, Cost>>> {
  const kinds = Object.keys(misuses).filter(what => what.includes(only))
  const pids = network.edges.map(({ pid }) => pid)
  const sum = async (times: readonly Promise<number>[]): Promise<number> =>
    (await Promise.all(times)).reduce((total, time) => total + time, 0)
  const read = async () => ({
    edgeCores: await sum(pids.map(cpuSecondsOf)),
    answeringCores: await sum(pids.map(async pid => (await mainThreadTimesOf(pid)).runningS)),
    clientCores: await cpuSecondsOf(misuse.pid),
  })
  const during = async (ms: number, stop?: () => Promise<Record<string, number>>): Promise<Cost> => {
    const [before, startedAt] = [await read(), performance.now()]
    await delay(ms)
    const attempts = Object.values((await stop?.()) ?? {})[0] ?? 0
    const [after, seconds] = [await read(), (performance.now() - startedAt) / 1000]
    return {
      attemptsPerS: attempts / seconds,
      edgeCores: (after.edgeCores - before.edgeCores) / seconds,
      answeringCores: (after.answeringCores - before.answeringCores) / seconds,
      clientCores: (after.clientCores - before.clientCores) / seconds,
    }
  }
  const eachMs = spanMs / (kinds.length + 1)
  await delay(settlingMs)
  const idle = await during(eachMs)
  const costs: Record<string, Cost> = { nothing: idle }
  for (const what of kinds) {
    await delay(pauseMs)
    const cost = await during(eachMs, misuse.start({ network, greedyWallet, scripts, only: what, rate }))
    costs[what] = {
      ...cost,
      edgeCores: cost.edgeCores - idle.edgeCores,
      answeringCores: cost.answeringCores - idle.answeringCores,
    }
  }
  return costs
}

export function costsText(costs: Readonly<Record<string, Cost>>): string {
  return [
    '| misuse | per second | cores of the edges | of these answering | ms for each | cores of the clients |',
    '|---|---|---|---|---|---|',
    ...Object.entries(costs).map(([what, cost]) => {
      const { attemptsPerS, edgeCores, answeringCores, clientCores } = cost
      const each = attemptsPerS > 0 ? ((1000 * edgeCores) / attemptsPerS).toFixed(3) : ''
      const cores = [edgeCores, answeringCores].map(count => count.toFixed(3))
      return `| ${[what, attemptsPerS.toFixed(0), ...cores, each, clientCores.toFixed(3)].join(' | ')} |`
    }),
  ].join('\n')
}
