// A test helper: the zones that edges build from the logs of testing-changes.ts, as lines of a zone file.

import { signingKey } from '../dnssec/dnskey.ts'
import { createOnlineSigner } from '../dnssec/online-signer.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { classes, typeText } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { ResourceRecord } from '../wire/record.ts'
import type { Zone } from '../zone/zone.ts'
import { type BuiltZone, buildServedZone } from './build-served-zone.ts'
import { dnskeyText } from './change-key.ts'
import type { ChangeLog } from './change-log.ts'
import { relativeName } from './record-sets.ts'
import type { Surroundings } from './surroundings.ts'
import { date, edited } from './testing-changes.ts'

const apex = parseName('example.com')
export const nowS = date / 1000
export const zoneKey = signingKey(apex, false, 15, new Uint8Array(32).fill(1))
const signer = createOnlineSigner({ keys: [zoneKey], lifetimeS: 21 * 86_400, leadS: 3600, cacheMax: 1000 })

export const surroundings: Surroundings = {
  site: 'shop',
  sites: { shop: 'bafyshop', blog: 'bafyblog' },
  hosts: [{ name: parseName('ns1.token.example.com'), addresses: ['192.0.2.53'] }],
  hostsTtlS: 3600,
  edges: [
    { ipv4: '192.0.2.53', ipv6: '2001:db8::53', httpsPort: 443 },
    { ipv4: '192.0.2.54', httpsPort: 443 },
  ],
  addressTtlS: 5,
  alpn: ['h2'],
  aliases: { 'lb.example.': ['203.0.113.1', '2001:db8::1'] },
  serialOffset: 7,
}

export function signedLog(log: ChangeLog): Promise<ChangeLog> {
  return edited(log, draft => {
    draft.extras.signing = {
      ttlS: 60,
      keys: [dnskeyText(zoneKey)],
      otherKeys: [],
      signatures: [],
      secrets: [],
    }
  })
}

export function builtOf(log: ChangeLog, around = surroundings): BuiltZone {
  return buildServedZone(log, around, {
    names: { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 1 },
    knowledge: { healthy: servers => servers, rttMs: () => undefined },
    signerFor: log.settings.signing ? () => signer : undefined,
    nowS: () => nowS,
  })
}

export function recordsIn(zone: Zone): ResourceRecord[] {
  return [...zone.sets!()].flatMap(set => recordsOf(set, classes.IN))
}

/** Returns sorted lines such as `www 60 A 192.0.2.1`, without the records of a signer. */
export function linesIn(zone: Zone): string[] {
  return recordsIn(zone)
    .filter(({ type }) => !['RRSIG', 'NSEC3', 'NSEC3PARAM', 'DNSKEY'].includes(typeText(type)))
    .map(
      ({ name, ttlS, type, data }) =>
        `${relativeName(name, zone.apex)} ${ttlS} ${typeText(type)} ${dataText(data, type)}`,
    )
    .sort()
}
