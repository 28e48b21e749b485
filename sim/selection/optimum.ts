// The best assignment that a central server with all knowledge could find: a linear program, solved by HiGHS.

import { createRequire } from 'node:module'
import { assert } from '../../base/fault.ts'
import type { ClientGroup } from '../../resolver/selection/balance-load.ts'
import type { TrafficLimits } from '../../resolver/selection/load-price.ts'

/** Loaded with `require`, because the package's types describe its CommonJS build. */
const loadHighs: typeof import('highs').default = createRequire(import.meta.url)('highs')
const highs = await loadHighs()

/** The lowest possible mean cost in ms. The limits must allow an assignment. */
export function optimalCost(groups: readonly ClientGroup[], limits: readonly TrafficLimits[]): number {
  const variable = (group: number, edge: number): string => `x${group}_${edge}`
  const cost = groups.flatMap(({ costs }, group) => costs.map((ms, edge) => `${ms} ${variable(group, edge)}`))
  const demands = groups.map(
    ({ demand, costs }, group) => `${costs.map((_, edge) => variable(group, edge)).join(' + ')} = ${demand}`,
  )
  const traffic = limits.flatMap(({ min, max }, edge) => {
    const sum = groups.map((_, group) => variable(group, edge)).join(' + ')
    return [`${sum} >= ${min}`, `${sum} <= ${max}`]
  })
  // Long lines are allowed in the LP format only if they are broken between terms.
  const lines = [...demands, ...traffic].map(line => line.replaceAll(' + ', '\n + '))
  const { Status, ObjectiveValue } = highs.solve(
    `Minimize\n ${cost.join('\n + ')}\nSubject To\n ${lines.join('\n ')}\nEnd\n`,
  )
  assert(Status === 'Optimal', `the linear program is ${Status}`)
  return ObjectiveValue
}
