// Converts the text of an edge's settings file. Comments and the order stay.
//
// The first start writes the result if it may. But a file in /etc or in a backup stays as it is, so each reader
// converts it again (config/io/read-settings.ts).

import { applyEdits, type Node, parseTree } from 'jsonc-parser'
import stripJsonComments from 'strip-json-comments'
import type { SettingName } from '../config/all-settings.ts'
import { valueSpans, withSettings } from '../config/edit-settings.ts'

/** Maps former names to today's, or to null for a setting that is gone. */
export const formerSettings: Readonly<Record<string, SettingName | null>> = {
  'certificates.lettersPerHour': 'certificates.sharesPerPeerPerHour',
  'certificates.turnMs': 'certificates.checkIntervalMs',
  'certificates.waitMs': 'certificates.handshakeWaitMs',
  'clients.freshMs': 'clients.cacheTtlMs',
  'clients.lookupsPerS': null,
  'clients.samplesMin': null,
  'clients.sightingsMin': null,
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
  'functions.storage': null,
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
  'redis.evictionPolicy': null,
}

export interface ConvertedSettings {
  readonly text: string
  /** Sentences such as "dns.slip is now dns.rrl.slip". */
  readonly changes: readonly string[]
}

/** `original` is valid JSON with comments. Returns undefined if it needs no change. */
export function convertSettings(original: string): ConvertedSettings | undefined {
  const present = valueSpans(original)
  const changes: string[] = []
  let text = original
  for (let found = findFormer(parseTree(text)); found; found = findFormer(parseTree(text))) {
    const { key, value, name } = found
    const newName = formerSettings[name]
    const isNeeded = newName && !present.has(newName)
    changes.push(isNeeded ? `${name} is now ${newName}` : `${name} has no effect`)
    const prefix = name.slice(0, -key.value.length)
    if (isNeeded && newName.startsWith(prefix)) {
      const content = JSON.stringify(newName.slice(prefix.length))
      text = applyEdits(text, [{ offset: key.offset, length: key.length, content }])
    } else {
      text = withoutProperty(text, key.parent!)
      if (isNeeded) text = withSettings(text, { [newName]: value.value })
    }
  }
  return changes.length > 0 ? { text, changes } : undefined
}

/** Names may be flat or nested. */
function findFormer(
  object: Node | undefined,
  prefix = '',
): { key: Node; value: Node; name: string } | undefined {
  for (const { children } of object?.type === 'object' ? object.children! : []) {
    const [key, value] = children as [Node, Node]
    const name = prefix + key.value
    const isFormer = Object.hasOwn(formerSettings, name) && value.children === undefined
    const found = isFormer ? { key, value, name } : findFormer(value, `${name}.`)
    if (found) return found
  }
  return undefined
}

/** Also removes one comma beside it. `modify` of the parser would take comments along, and misses a repeated key. */
function withoutProperty(text: string, { offset, length }: Node): string {
  const plain = stripJsonComments(text)
  const [next, previous] = [/^\s*,/.exec(plain.slice(offset + length)), /,\s*$/.exec(plain.slice(0, offset))]
  const commaAt = next ? offset + length + next[0].length - 1 : previous?.index
  const comma = commaAt === undefined ? [] : [{ offset: commaAt, length: 1, content: '' }]
  return applyEdits(text, [{ offset, length, content: '' }, ...comma])
}
