// `npm run sim -- grid [--section <name>] [--seed <seed>] [--full] [--json]`
//
// Prints the figures of each section beside those of the paper. The exit code is 1 if a figure is out of
// bounds.

import { Fault } from '../../base/fault.ts'
import type { Headline, Section, Size } from '../grid/section.ts'
import { sections } from '../grid/sections.ts'
import { flag, readOptions, text, whole } from './options.ts'
import { aligned, failWith, printConclusion, printJson } from './output.ts'

export const usage = 'npm run sim -- grid [--section <name>] [--seed <seed>] [--full] [--json]'

export function run(args: readonly string[]): void {
  const values = readOptions(args, { section: text, seed: whole(1), full: flag, json: flag })
  const isChosen = ({ name, isHeadline }: Section): boolean =>
    values.section === undefined ? !values.json || isHeadline === true : values.section === name
  const chosen = sections.filter(isChosen)
  if (chosen.length === 0)
    throw new Fault('input/invalid', `sections: ${sections.map(({ name }) => name).join(', ')}`)
  const headline: Partial<Headline> = {}
  for (const section of chosen)
    Object.assign(headline, simulate(section, values.seed, values.full ? 'full' : 'default', values.json))
  if (values.json) return void printJson(headline)
  printConclusion(
    process.exitCode
      ? 'The P-Grid does not behave as its papers predict: the errors above name the figures that are out of range.'
      : 'The P-Grid behaves as its papers predict, within the ranges that the tables allow.',
  )
}

function simulate(section: Section, seed: number, size: Size, isQuiet: boolean): Partial<Headline> {
  const { figures, headline } = section.simulate(seed, size)
  const rows = [
    ['', 'measured', 'allowed', 'paper'],
    ...figures.map(({ name, value, min, max, paper }) => [
      name,
      value.toFixed(2),
      `${min} to ${max}`,
      paper ?? '',
    ]),
  ]
  if (!isQuiet) console.log(`\n${section.name}: ${section.description}\n${aligned(rows)}`)
  for (const { name, value, min, max } of figures)
    if (!(value >= min && value <= max))
      failWith([`${section.name}: ${name} is ${value}, not ${min} to ${max} (seed ${seed})`])
  return headline ?? {}
}
