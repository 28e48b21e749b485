// Every setting of an edge in one table: default, unit, limits, what it does, and when to change it.
//
// The parts of an edge do not read this table: each declares the options that it needs, and daemon/ fills them from
// the settings. docs/reference/settings.md is generated from this table (`UPDATE=1 node --test test/docs.test.ts`).

import { mergeTables } from '../base/merge-tables.ts'
import * as features from '../features/settings.ts'
import { cacheSettings } from './cache-settings.ts'
import { certificateSettings } from './certificate-settings.ts'
import { chainSettings } from './chain-settings.ts'
import { clientSettings } from './client-settings.ts'
import { contentSettings } from './content-settings.ts'
import { dnsSettings } from './dns-settings.ts'
import { domainSettings } from './domain-settings.ts'
import { edgeSettings } from './edge-settings.ts'
import { ensSettings } from './ens-settings.ts'
import { functionSettings } from './function-settings.ts'
import { httpSettings } from './http-settings.ts'
import { ipfsSettings } from './ipfs-settings.ts'
import { overlaySettings } from './overlay-settings.ts'
import type { SettingDefinition } from './setting-definition.ts'
import { siteSettings } from './site-settings.ts'
import { zoneSettings } from './zone-settings.ts'

export const settingDefinitions = {
  ...edgeSettings,
  ...dnsSettings,
  ...httpSettings,
  ...cacheSettings,
  ...siteSettings,
  ...functionSettings,
  ...certificateSettings,
  ...contentSettings,
  ...ipfsSettings,
  ...overlaySettings,
  ...clientSettings,
  ...domainSettings,
  ...zoneSettings,
  ...chainSettings,
  ...ensSettings,
  ...mergeTables(features),
} as const satisfies Record<string, SettingDefinition>

export type SettingName = keyof typeof settingDefinitions
type Widened<T> = T extends number ? number : string
export type Settings = { readonly [K in SettingName]: Widened<(typeof settingDefinitions)[K]['default']> }

/** Reads a setting of a feature outside it. Undefined if the program was built without the feature. */
export function featureSetting(settings: object, name: string): number | string | undefined {
  return (settings as Record<string, number | string>)[name]
}
