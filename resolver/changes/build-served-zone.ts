// Builds the zone that an edge answers from, out of the change log of a domain.

import { isFault } from '../../base/fault.ts'
import type { OnlineSigner } from '../dnssec/online-signer.ts'
import { nsecRecords, signOnDemand } from '../dnssec/sign-on-demand.ts'
import { classes, types } from '../wire/codes.ts'
import { childOf, type Name, nameBytesMax, parentOf } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { challengeLabel, withChallenges } from '../zone/acme-challenges.ts'
import { createZone } from '../zone/build-zone.ts'
import { withServices } from '../zone/dns-sd-zones.ts'
import type { Names } from '../zone/registered-names.ts'
import { createUnavailableZone, type Zone } from '../zone/zone.ts'
import type { ChangeLog } from './change-log.ts'
import { type ServerKnowledge, withChosenAddresses } from './choose-servers.ts'
import { recordsOfSet } from './record-sets.ts'
import { withSignedServices } from './signed-services.ts'
import { isPresigned, type Surroundings, ZoneRecords } from './zone-records.ts'

export interface BuildOptions {
  readonly names: Names
  readonly knowledge: ServerKnowledge
  /** Returns the signer for a zone with this many records. The zone is unsigned without it. */
  readonly signerFor: ((records: number) => OnlineSigner) | undefined
  readonly nowS: () => number
}

export interface BuiltZone extends Omit<ZoneRecords, 'records'> {
  readonly zone: Zone
}

/** A zone that cannot be built is unavailable, and says why in `problems`. */
export function buildServedZone(log: ChangeLog, around: Surroundings, options: BuildOptions): BuiltZone {
  try {
    const content = new ZoneRecords(log, around)
    const { chosen, sites, problems } = content
    return { zone: zoneOf(log, content, around, options), chosen, sites, problems }
  } catch (error) {
    if (!isFault(error)) throw error
    const problems = [`its zone cannot be served: ${error.message}`]
    return { zone: createUnavailableZone(log.apex), chosen: new Map(), sites: new Map(), problems }
  }
}

function zoneOf(log: ChangeLog, content: ZoneRecords, around: Surroundings, options: BuildOptions): Zone {
  const { apex, settings } = log
  const { names, knowledge, signerFor, nowS } = options
  if (isPresigned(log)) return createZone(content.records, apex)
  const admitted = Array.isArray(settings.edges) ? new Set<string>(settings.edges) : undefined
  const answering = (zone: Zone): Zone =>
    withChallenges(
      { ...withChosenAddresses(zone, content.chosen, knowledge, admitted), denial: undefined },
      names,
    )
  if (signerFor === undefined) {
    const zone = answering(createZone(content.records, apex))
    return around.site === undefined ? zone : withServices(zone, around.site, names)
  }
  const records = [...content.records, ...keyRecords(log), ...challengeRecords(content)]
  const chained = createZone([...records, ...nsecRecords(records, apex)], apex)
  const signing = { signer: signerFor(records.length), nowS, addressTtlS: around.addressTtlS }
  const signed = signOnDemand(answering(chained), chained.denial!, signing)
  const { site } = around
  if (site === undefined || names.service === undefined) return signed
  const unchained = () => answering(createZone([...content.records, ...challengeRecords(content)], apex))
  return withSignedServices(signed, site, names, { ...signing, unchained })
}

/** Returns the DNSKEY set with the signatures of the owner. Throws a Fault for invalid data. */
export function keyRecords({ apex, settings }: ChangeLog): ResourceRecord[] {
  if (!settings.signing) return []
  const { ttlS, keys, otherKeys, signatures } = settings.signing
  const records = (type: string, texts: readonly string[]): ResourceRecord[] =>
    recordsOfSet({ name: '@', type, entries: texts.map(data => ({ ttlS, data })) }, apex)
  return [...records('DNSKEY', [...keys, ...otherKeys]), ...records('RRSIG', signatures)]
}

/** Resolvers may use a cached NSEC record to deny a name (RFC 8198), so the name of a challenge must always exist. */
function challengeRecords({ records, sites }: ZoneRecords): ResourceRecord[] {
  const parents = [...sites.keys()].filter(name => name.startsWith('\x01*')).map(parentOf)
  const isTaken = (name: Name): boolean =>
    records.some(record => record.name === name && (record.type === types.TXT || record.type === types.CNAME))
  const data = { kind: 'text', strings: [Buffer.from('no challenge')] } as const
  return parents
    .filter(parent => parent.length + challengeLabel.length < nameBytesMax)
    .map(parent => childOf(challengeLabel, parent))
    .filter(name => !isTaken(name))
    .map(name => ({ name, type: types.TXT, class: classes.IN, ttlS: 1, data }))
}
