// Reads settings from a preset, a file (JSON, at most 1 MiB) and the command line.

import { Fault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
import { parseJsonText, type RepeatedKey } from '../../base/text/json-with-comments.ts'
import type { Settings } from '../all-settings.ts'
import { type Layer, namesIn, type RenamedSetting, renamedIn, settingsFrom } from '../merge-settings.ts'
import { presets } from '../presets.ts'

export interface SettingsSources {
  readonly preset?: string
  /** Path of a JSON file. */
  readonly config?: string
  /** Settings as `name=value`. */
  readonly set: readonly string[]
}

export interface GivenSettings {
  readonly settings: Settings
  readonly renamed: readonly RenamedSetting[]
  /** Keys that the file has twice, each with its line. The last value counts, as in earlier releases. */
  readonly repeated: readonly RepeatedKey[]
}

/**
 * `defaultsFor` returns defaults that depend on the given settings; every source overrides them. Throws Fault
 * config/unreadable or config/invalid.
 */
export async function readSettings(
  { preset, config, set }: SettingsSources,
  defaultsFor?: (given: Settings, givenNames: ReadonlySet<string>) => Promise<Partial<Settings>>,
): Promise<GivenSettings> {
  const layers: Layer[] = []
  const repeated: RepeatedKey[] = []
  if (preset !== undefined) layers.push(presetLayer(preset))
  if (config !== undefined) layers.push(await readLayer(config, key => repeated.push(key)))
  layers.push(assignmentLayer(set))
  if (defaultsFor)
    layers.unshift({ source: 'defaults', values: await defaultsFor(settingsFrom(layers), namesIn(layers)) })
  return { settings: settingsFrom(layers), renamed: renamedIn(layers), repeated }
}

export function logWarnings({ renamed, repeated }: GivenSettings, log: Log): void {
  for (const { line, what } of repeated)
    log.warn({ line, what }, 'the settings file has a key twice: remove one')
  for (const { source, oldName, newName } of renamed)
    log.warn({ source, oldName, newName }, 'a setting is given under its old name: use the new one')
}

/** Fault config/invalid. */
export function refuseRepeated(repeated: readonly RepeatedKey[], file = ''): void {
  if (repeated.length > 0)
    throw new Fault('config/invalid', repeated.map(({ line, what }) => `${file}:${line}: ${what}`).join('\n'))
}

function presetLayer(name: string): Layer {
  const values = Object.hasOwn(presets, name) ? presets[name as keyof typeof presets] : undefined
  if (values !== undefined) return { source: `preset ${name}`, values }
  const known = Object.keys(presets).join(', ')
  throw new Fault('config/invalid', `--preset ${name}: there is no such preset (${known})`)
}

/** Throws Fault config/unreadable or config/invalid. */
export async function readLayer(path: string, onRepeated?: (key: RepeatedKey) => void): Promise<Layer> {
  const text = await readTextFile(path)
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
