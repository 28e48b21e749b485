// The settings that a running edge applies at SIGHUP (`systemctl reload`). All others need a restart.

import type { SettingName, Settings } from './all-settings.ts'

const reloadableSettings = [
  'log.level',
  'log.file',
  'edge.shutdownDelayMs',
  'edge.location',
  'dns.certificateFile',
  'dns.keyFile',
  'dns.rrl.responsesPerS',
  'dns.rrl.prefixResponsesPerS',
  'dns.rrl.slip',
  'dns.logPer1000',
  'http.connectionsMax',
  'http.connectionsPerClientMax',
  'http.requestsPerClientPerS',
  'http.handshakesPerClientPerS',
  'http.activeResponsesMax',
  'http.headBytesMax',
  'http.headTimeoutMs',
  'http.idleTimeoutMs',
  'http.keepAliveMs',
  'http.rateMinBytesPerS',
  'http.drainMs',
  'origin.ports',
  'origin.privateNetworks',
  'certificates.ordersPerHour',
  'certificates.sharesPerPeerPerHour',
  'certificates.checkIntervalMs',
  'certificates.handshakeWaitMs',
  'requestLog.retentionMs',
  'store.bytesMax',
  'content.denyLists',
  'clients.map',
  'clients.countries',
] as const satisfies readonly SettingName[]

const names: ReadonlySet<string> = new Set(reloadableSettings)

export function isReloadable(name: string): boolean {
  return names.has(name)
}

/** Copies the reloadable values of `given` and calls `apply`. If that throws, the previous values are applied again. */
export function reloadSettings(settings: Settings, given: Settings, apply: () => void): void {
  const before = { ...settings }
  Object.assign(settings, Object.fromEntries(reloadableSettings.map(name => [name, given[name]])))
  try {
    apply()
  } catch (error) {
    Object.assign(settings, before)
    apply()
    throw error
  }
}

/** Returns the names of the settings whose values differ, in the order of their definitions. */
export function changedSettings(before: Settings, after: Settings): SettingName[] {
  return (Object.keys(after) as SettingName[]).filter(name => before[name] !== after[name])
}
