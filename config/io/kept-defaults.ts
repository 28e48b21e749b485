// Defaults that the conversion of a data folder has written down. Every other source of settings overrides them.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { SettingName, Settings } from '../all-settings.ts'
import { type GivenSettings, readSettings } from './read-settings.ts'

export const keptDefaultsFile = 'kept-defaults.json'

/** Reads the mirror of a damaged file. Faults: config/unreadable, config/invalid. */
export async function withKeptDefaults({ settings, names }: GivenSettings, data: string): Promise<Settings> {
  const config = join(data, keptDefaultsFile)
  if (!existsSync(config)) return settings
  const kept = await readSettings({ config, set: [] }).catch(error =>
    readSettings({ config: `${config}.mirror`, set: [] }).catch(() => Promise.reject(error)),
  )
  const entries = [...kept.names.difference(names)].map(name => [name, kept.settings[name as SettingName]])
  return { ...settings, ...Object.fromEntries(entries) }
}
