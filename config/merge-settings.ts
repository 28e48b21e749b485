// Merges layers of values (preset, file, command line) into Settings. All errors are reported in one Fault, each with
// the layer that caused it, so that a file is corrected in one round.

import { Fault } from '../base/fault.ts'
import { parseQuantity, rangeText, suffixesOf } from '../base/text/units.ts'
import { type SettingName, type Settings, settingDefinitions } from './all-settings.ts'
import type { SettingDefinition } from './setting-definition.ts'

export interface Layer {
  /** Name of the layer in error messages, such as `edge.json` or `--set`. */
  readonly source: string
  /** Names may be flat or nested: `{ dns: { port: 53 } }` sets `dns.port`. */
  readonly values: unknown
}

/** A list may name some hundred addresses, CIDs or edges. */
const textLengthMax = 16_384

/** Later layers override earlier ones. Throws Fault config/invalid with every error. */
export function settingsFrom(layers: readonly Layer[]): Settings {
  const result: Record<string, number | string> = {}
  for (const [name, definition] of Object.entries(settingDefinitions)) result[name] = definition.default
  const errors: string[] = []
  for (const { source, values } of layers) {
    for (const [name, written] of flatten(values)) {
      // "version" is not a setting: it is the version of the file's format.
      if (name === 'version' && (written === 1 || written === '1')) continue
      const value = normalize(name, written)
      const error = errorIn(name, value, written)
      if (error === undefined) result[name] = value as number | string
      else errors.push(`${source}: ${error}`)
    }
  }
  if (errors.length > 0) throw new Fault('config/invalid', errors.join('\n'))
  return result as unknown as Settings
}

export function namesIn(layers: readonly Layer[]): Set<string> {
  return new Set(layers.flatMap(({ values }) => [...flatten(values)].map(([name]) => name)))
}

function definitionOf(name: string): SettingDefinition | undefined {
  return Object.hasOwn(settingDefinitions, name) ? settingDefinitions[name as SettingName] : undefined
}

function* flatten(values: unknown, prefix = ''): Generator<[path: string, value: unknown]> {
  if (typeof values !== 'object' || values === null || Array.isArray(values)) {
    yield [prefix || '(whole)', values]
    return
  }
  for (const [key, value] of Object.entries(values)) {
    const path = prefix === '' ? key : `${prefix}.${key}`
    if (typeof value === 'object' && value !== null && !(path in settingDefinitions))
      yield* flatten(value, path)
    else yield [path, value]
  }
}

/** Converts the other ways to write a value: "5300" or "30s" for a number, true for "on", 443 for a list of ports. */
function normalize(name: string, value: unknown): unknown {
  const definition = definitionOf(name)
  if (definition === undefined) return value
  if (!('pattern' in definition))
    return typeof value === 'string' ? parseQuantity(value, definition.unit) : value
  if (Number.isSafeInteger(value)) return `${value}`
  return definition.unit === 'switch' && typeof value === 'boolean' ? (value ? 'on' : 'off') : value
}

/** Returns undefined for a valid value. A message quotes the value as it was written. */
function errorIn(name: string, value: unknown, written: unknown): string | undefined {
  const definition = definitionOf(name)
  if (definition === undefined) return `${name}: there is no such setting${suggestion(name)}`
  if ('pattern' in definition) {
    if (typeof value === 'string' && value.length > textLengthMax)
      return `${name}: must have at most ${textLengthMax} characters`
    if (typeof value === 'string' && definition.pattern.test(value)) return undefined
    return `${name}: must be ${definition.expected}${definition.isSecret ? '' : `, not ${excerpt(written)}`}`
  }
  const { min, max, unit } = definition
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return undefined
  const suffixes = value === undefined ? suffixesOf(unit) : []
  const hint = suffixes.length > 0 ? ` (units: ${suffixes.join(', ')})` : ''
  return `${name}: must be ${rangeText(definition)}, not ${excerpt(written)}${hint}`
}

function excerpt(value: unknown): string {
  const text = JSON.stringify(value) ?? String(value)
  return text.length > 40 ? `${text.slice(0, 40)}…` : text
}

/** Suggests the setting that shares the most pairs of letters, if it shares at least half (Dice's coefficient). */
function suggestion(path: string): string {
  const pairs = (text: string): Set<string> =>
    new Set(
      Array.from({ length: Math.max(0, text.length - 1) }, (_, i) => text.slice(i, i + 2).toLowerCase()),
    )
  const wanted = pairs(path.slice(0, 100))
  let best = { name: '', score: 0 }
  for (const name of Object.keys(settingDefinitions)) {
    const own = pairs(name)
    const score = (2 * own.intersection(wanted).size) / (own.size + wanted.size)
    if (score > best.score) best = { name, score }
  }
  return best.score >= 0.5 ? ` (${best.name}?)` : ''
}
