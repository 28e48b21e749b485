// `npm run sim -- lifeguard [--seed <n>] [--json] [--full] [--scenario flap|scale]`
//
// Prints the product beside plain SWIM from the same run and beside the figures of the paper. By default it
// runs an even selection of the parameter grid for three configurations; `--full` runs one complete repeat for
// all four. The exit code is 1 if a figure is out of bounds.

import { Fault } from '../../base/fault.ts'
import { simulateFaulty } from '../lifeguard/faulty.ts'
import { simulateScale } from '../lifeguard/scale.ts'
import {
  type Configuration,
  cells,
  type Figures,
  figuresOf,
  gridSize,
  type Row,
  simulateRow,
} from '../lifeguard/table.ts'
import { quantile } from '../scenario.ts'
import { flag, readOptions, text, whole } from './options.ts'
import { aligned, failWith, printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- lifeguard [--seed <n>] [--json] [--full] [--scenario flap|scale]'
/** 12 of 432 cells for two configurations each: about a minute on a slow core. */
const defaultShare = 1 / 36

const paper: { readonly [of in Configuration]: readonly string[] } = {
  swim: ['100', '100', '12.44', '16.96', '100', '100'],
  lifeguard: ['1.53', '1.89', '12.45', '17.90', '110.6', '98.0'],
  inxt: ['1.53', '1.89', '12.45', '17.90', '110.6', '98.0'],
  inxtFast: ['3.18', '4.83', '10.34', '16.42', '', ''],
}
const titles: { readonly [of in Configuration]: string } = {
  swim: 'SWIM (5, 1)',
  lifeguard: 'Lifeguard (5, 6)',
  inxt: 'INXT (5, 6)',
  inxtFast: 'INXT (4, 6)',
}
const heads = ['FP %', 'at healthy %', '1st median s', '1st 99 % s', 'messages %', 'bytes %']

export function run(args: readonly string[]): void {
  const values = readOptions(args, { seed: whole(1), json: flag, full: flag, scenario: text })
  const { seed, json, full, scenario = 'table' } = values
  const simulate = Object.hasOwn(scenarios, scenario) ? scenarios[scenario] : undefined
  if (simulate === undefined)
    throw new Fault('input/invalid', `scenarios: ${Object.keys(scenarios).join(', ')}`)
  simulate(seed, full, json)
}

const scenarios: { readonly [name: string]: (seed: number, isFull: boolean, isJson: boolean) => void } = {
  table: printTable,
  flap: printFlapping,
  scale: printSizes,
}

/** Rapid's figures are for 1,000 members with ten faulty ones as well. */
function printFlapping(seed: number): void {
  for (const fault of ['lossy', 'flapping'] as const) {
    const views = simulateFaulty(fault, 1000, 10, 240_000, seed)
    process.stdout.write(
      `10 of 1000 members ${fault}: ${views.exact} of ${views.observers} healthy members ` +
        `route to exactly the healthy ones, ` +
        `view sizes ${views.sizeLeast} to ${views.sizeMost}, all exact after ${views.settledMs / 1000} s; ` +
        `${views.wronglyRemoved} healthy members removed at any time\n`,
    )
    if (views.exact < views.observers || views.wronglyRemoved > 0) process.exitCode = 1
  }
  printConclusion(
    process.exitCode
      ? 'Unreliable members have confused the views of healthy ones.'
      : 'All healthy members end up avoiding exactly the unreliable ones, and none of them is ever removed.',
  )
}

function printSizes(seed: number): void {
  const loads = [500, 1000, 5000].map(size => {
    const startedAt = performance.now()
    const { frames, bytes } = simulateScale(size, 20, seed)
    const tookS = ((performance.now() - startedAt) / 1000).toFixed(1)
    process.stdout.write(
      `${size} members, one in a hundred crashed, 20 periods: ${frames.toFixed(2)} frames and ` +
        `${bytes.toFixed(0)} bytes per member and period; ${tookS} s of wall time\n`,
    )
    return bytes
  })
  const growth = (loads.at(-1)! / loads[0]!).toFixed(1)
  printConclusion(`In a network of ten times the size, each member sends ${growth} times as many bytes.`)
}

function printTable(seed: number, isFull: boolean, isJson: boolean): void {
  const share = isFull ? 1 : defaultShare
  const repeats = isFull ? 10 : 2
  const simulate = (of: Configuration, part = share): Row => simulateRow(of, part, repeats, seed)
  const swim = simulate('swim')
  const inxt = simulate('inxt')
  const figures = figuresOf(inxt, swim)
  if (isJson) return void printJson(figures)
  const rows: [of: Configuration, row: Row][] = [['swim', swim]]
  if (isFull) rows.push(['lifeguard', simulate('lifeguard')])
  const fast = simulate('inxtFast', isFull ? 1 : share / 3)
  rows.push(['inxt', inxt], ['inxtFast', fast])
  const played = cells(share, seed).length
  process.stdout.write(
    `128 members, ${played} of ${gridSize} cells of the Interval grid, ` +
      `${repeats} of 10 repeats of Threshold, seed ${seed}\n` +
      `measured | paper, as percent of SWIM in the same run; SWIM had ${swim.fp} FP, ${swim.fpHealthy} at healthy\n\n`,
  )
  console.log(table(rows, swim, share, seed))
  failWith(errorsOf(figures, fast))
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
  printConclusion(
    `While some members are slow, INXT raises ${figures.fpPercent.toFixed(2)} % as many false alarms (FP) as plain ` +
      `SWIM. It detects a real failure after ${seconds(figures.firstDetectMedianMs)} in the median, and SWIM after ` +
      `${seconds(figures.swimFirstDetectMedianMs)}.`,
  )
}

function table(
  rows: readonly (readonly [Configuration, Row])[],
  swim: Row,
  share: number,
  seed: number,
): string {
  const lines = rows.map(([of, row]) => {
    // The fast configuration runs fewer cells by default and is compared with SWIM on the same cells.
    const base = of === 'inxtFast' && share < 1 ? simulateRow('swim', share / 3, 0, seed) : swim
    const figures = figuresOf(row, base)
    const measured = [
      figures.fpPercent.toFixed(2),
      figures.fpHealthyPercent.toFixed(2),
      (figures.firstDetectMedianMs / 1000).toFixed(2),
      (quantile(row.firstMs, 0.99) / 1000).toFixed(2),
      figures.messagesPercent.toFixed(1),
      ((100 * row.bytes) / base.bytes).toFixed(1),
    ]
    return [titles[of], ...measured.map((value, i) => `${value} | ${paper[of][i]}`)]
  })
  return aligned([['', ...heads], ...lines])
}

function errorsOf(figures: Figures, fast: Row): string[] {
  const { firstDetectMedianMs, swimFirstDetectMedianMs } = figures
  const bars: [name: string, value: number, max: number][] = [
    ['false positives, percent of SWIM', figures.fpPercent, 1.53],
    ['false positives at healthy members, percent of SWIM', figures.fpHealthyPercent, 1.89],
    [
      'difference of the median first detection from SWIM, percent',
      Math.abs(firstDetectMedianMs / swimFirstDetectMedianMs - 1) * 100,
      1,
    ],
    ['messages, percent of SWIM', figures.messagesPercent, 110.6],
    [
      'median first detection at α 4, percent of SWIM',
      (100 * quantile(fast.firstMs, 0.5)) / swimFirstDetectMedianMs,
      83,
    ],
  ]
  return bars
    .filter(([, value, max]) => !(value <= max))
    .map(([name, value, max]) => `${name}: ${value}, over ${max}`)
}
