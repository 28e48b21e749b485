// Settings that were renamed or removed: a file, a preset or `--set` may still give them under the old name.

import type { SettingName } from '../all-settings.ts'

export const renamedSettings = {
  'certificates.lettersPerHour': 'certificates.sharesPerPeerPerHour',
  'certificates.turnMs': 'certificates.checkIntervalMs',
  'certificates.waitMs': 'certificates.handshakeWaitMs',
  'clients.freshMs': 'clients.cacheTtlMs',
  'clients.sightingsMin': 'clients.samplesMin',
  'content.askedPerHolderMax': 'content.requestsPerProviderMax',
  'content.farewellMs': 'content.unreferencedTtlMs',
  'content.graceMs': 'content.uploadTtlMs',
  'dns.answersPerS': 'dns.rrl.responsesPerS',
  'dns.bucketsLog2': 'dns.rrl.bucketsLog2',
  'dns.logShare': 'dns.logPer1000',
  'dns.onlineKeys': 'dns.signingKeysFolder',
  'dns.placeTtlS': 'dns.addressTtlS',
  'dns.placesMax': 'dns.addressesMax',
  'dns.prefixAnswersPerS': 'dns.rrl.prefixResponsesPerS',
  'dns.readyMax': 'dns.answerCacheMax',
  'dns.slip': 'dns.rrl.slip',
  'domains.atOnceMax': 'domains.lookupsMax',
  'domains.doubtMs': 'domains.retryMs',
  'domains.restMaxMs': 'domains.refreshMaxMs',
  'domains.restMinMs': 'domains.refreshMinMs',
  'edge.leaveMs': 'edge.shutdownDelayMs',
  'gateway.pages': 'gateway.subdomains',
  'grid.abandonMs': 'pgrid.deadPartitionMs',
  'grid.answerTimeoutMs': 'pgrid.answerTimeoutMs',
  'grid.balanceIntervalMs': 'pgrid.balanceIntervalMs',
  'grid.compareIntervalMs': 'pgrid.antiEntropyIntervalMs',
  'grid.exchangeIntervalMs': 'pgrid.exchangeIntervalMs',
  'grid.lookupMs': 'pgrid.lookupTimeoutMs',
  'grid.partitionRecordsMax': 'pgrid.partitionRecordsMax',
  'grid.popularityIntervalMs': 'pgrid.popularityIntervalMs',
  'grid.replicas': 'pgrid.replicas',
  'grid.restIntervalMs': 'pgrid.idleExchangeIntervalMs',
  'http.answersMax': 'http.activeResponsesMax',
  'membership.healthMax': 'membership.awarenessMax',
  'membership.helpers': 'membership.indirectChecks',
  'origin.restMs': 'origin.backoffMs',
  'records.lifeMs': 'records.ttlMs',
  'records.survive': 'records.durability',
} as const satisfies Record<string, SettingName>

/** Ignored, so that an edge still starts with its file. */
export const removedSettings: ReadonlySet<string> = new Set(['redis.evictionPolicy'])
