// Reads and checks the options of the simulations. An invalid value throws `input/invalid`.

import { parseArgs } from 'node:util'
import { Fault } from '../../base/fault.ts'

/** Reads the text of an option, which is undefined if the option is not given. */
type Reader<T> = (given: string | undefined, option: string) => T
type Values<Readers> = { [Name in keyof Readers]: Readers[Name] extends Reader<infer T> ? T : never }

export const flag: Reader<boolean> = given => given !== undefined
export const text: Reader<string | undefined> = given => given

/** A whole number, or `fallback` if the option is not given. */
export function whole<Fallback extends number | undefined>(
  fallback: Fallback,
  min = 0,
  max = Number.POSITIVE_INFINITY,
): Reader<number | Fallback> {
  return (given, option) => {
    if (given === undefined) return fallback
    const value = Number(given)
    if (/^\d+$/.test(given) && value >= min && value <= max) return value
    const least = min > 0 ? ` of at least ${min}` : ''
    const range = Number.isFinite(max) ? ` from ${min} to ${max}` : least
    throw new Fault('input/invalid', `${option} must be a whole number${range}`)
  }
}

/** The sizes of networks, separated by commas. */
export const networkSizes: Reader<number[]> = (given, option) =>
  (given ?? '250,1000').split(',').map(size => whole(0, 2, 20_000)(size, `each of ${option}`))

export function readOptions<Readers extends Record<string, Reader<unknown>>>(
  args: readonly string[],
  readers: Readers,
): Values<Readers> {
  const entries = Object.entries(readers)
  const types = entries.map(([name, read]) => [name, { type: read === flag ? 'boolean' : 'string' }] as const)
  const { values } = parseArgs({ args: [...args], options: Object.fromEntries(types) })
  const checked = entries.map(([name, read]) => [name, read(values[name]?.toString(), `--${name}`)])
  return Object.fromEntries(checked)
}

export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first + i)
}
