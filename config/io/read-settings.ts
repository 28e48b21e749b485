// Reads settings from a preset, a file (JSON, at most 1 MiB) and the command line.

import { Fault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
import { keepLastKey, parseJsonText, type RepeatedKey } from '../../base/text/json-with-comments.ts'
import type { ConvertedSettings } from '../../migrations/settings-file.ts'
import { type Settings, settingDefinitions } from '../all-settings.ts'
import { type Layer, namesIn, settingsFrom } from '../merge-settings.ts'
import { presets } from '../presets.ts'

export interface SettingsSources {
  readonly preset?: string
  /** Path of a JSON file. */
  readonly config?: string
  /** Whether an earlier release may have run an edge with that file. */
  readonly mayBeOld?: boolean
  /** Settings as `name=value`. */
  readonly set: readonly string[]
}

export interface GivenSettings {
  readonly settings: Settings
  /** The names that a source has given. */
  readonly names: ReadonlySet<string>
  /** Present if the file has former names. */
  readonly converted: ConvertedSettings | undefined
  /** Keys that the file has twice, each with its line. The last value counts. */
  readonly repeated: readonly RepeatedKey[]
}

/**
 * `defaultsFor` returns defaults that depend on the given settings; every source overrides them. Throws Fault
 * config/unreadable or config/invalid.
 */
export async function readSettings(
  { preset, config, mayBeOld, set }: SettingsSources,
  defaultsFor?: (given: Settings) => Promise<Partial<Settings>>,
): Promise<GivenSettings> {
  const layers: Layer[] = []
  const repeated: RepeatedKey[] = []
  if (preset !== undefined) layers.push(presetLayer(preset))
  let converted: ConvertedSettings | undefined
  if (config !== undefined) {
    const text = await readTextFile(config)
    const layer = parseLayer(config, text, key => repeated.push(key))
    if (mayBeOld) converted = (await import('../../migrations/settings-file.ts')).convertSettings(text)
    layers.push(converted ? parseLayer(config, converted.text, keepLastKey) : layer)
  }
  layers.push(assignmentLayer(set))
  const names = namesIn(layers)
  if (defaultsFor) layers.unshift({ source: 'defaults', values: await defaultsFor(settingsFrom(layers)) })
  return { settings: settingsFrom(layers), names, converted, repeated }
}

export function logWarnings({ repeated }: GivenSettings, log: Log): void {
  for (const { line, what } of repeated)
    log.warn({ line, what }, 'the settings file has a key twice: remove one')
}

/** Fault config/invalid. */
export function refuseRepeated(repeated: readonly RepeatedKey[], file = ''): void {
  if (repeated.length > 0)
    throw new Fault('config/invalid', repeated.map(({ line, what }) => `${file}:${line}: ${what}`).join('\n'))
}

function presetLayer(name: string): Layer {
  const values = Object.hasOwn(presets, name) ? presets[name as keyof typeof presets] : undefined
  // A preset also has values for features, which a build may lack.
  const defined = Object.entries(values ?? {}).filter(([setting]) => setting in settingDefinitions)
  if (values !== undefined) return { source: `preset ${name}`, values: Object.fromEntries(defined) }
  const known = Object.keys(presets).join(', ')
  throw new Fault('config/invalid', `--preset ${name}: there is no such preset (${known})`)
}

function parseLayer(path: string, text: string, onRepeated: (key: RepeatedKey) => void): Layer {
  try {
    return { source: path, values: parseJsonText(text, onRepeated) }
  } catch (cause) {
    throw new Fault('config/invalid', `${path}: not JSON: ${(cause as Error).message}`, { cause })
  }
}

/** Makes a layer of `['dns.port=53', 'log.level=debug']`. The values stay text until their setting is known. */
export function assignmentLayer(assignments: readonly string[]): Layer {
  const values: Record<string, unknown> = {}
  for (const assignment of assignments) {
    const at = assignment.indexOf('=')
    const text = at < 0 ? '' : assignment.slice(at + 1)
    values[at < 0 ? assignment : assignment.slice(0, at)] = text
  }
  return { source: '--set', values }
}
