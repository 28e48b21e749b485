// Reads root hints and trust anchors: files of DNS records, as IANA publishes them and as unbound and BIND use them.

import { readFileSync } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { addressText } from '../../../base/ip-address.ts'
import { digestTypes, dsBytes, readDnskey } from '../../../resolver/dnssec/dnskey.ts'
import type { TrustAnchor } from '../../../resolver/dnssec/verify-signatures.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { foldCase, rootName } from '../../../resolver/wire/name.ts'
import { dataOctets } from '../../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../../resolver/wire/record.ts'
import { zoneFileContent } from '../../../resolver/zone/io/zone-file-with-includes.ts'
import { readMaster } from '../../../resolver/zone/parse-zone-file.ts'
import type { AnchorState } from '../anchor-updates.ts'

async function readRecords(file: string): Promise<readonly ResourceRecord[]> {
  const text = zoneFileContent(file).toString('latin1')
  // Key files of BIND's tools have no TTL.
  const options = { origin: rootName, file, recordsMax: 10_000, defaultTtlS: 3600 }
  const { records, errors } = readMaster(text, options)
  const [error] = errors
  if (error !== undefined) throw new Fault('config/invalid', `${file}:${error.line}: ${error.message}`)
  return records
}

/** Returns the addresses of the root servers. Faults: config/unreadable, config/invalid. */
export async function readRootHints(file: string): Promise<readonly string[]> {
  const records = await readRecords(file)
  const addresses = records.flatMap(({ data }) => (data.kind === 'address' ? [addressText(data.bytes)] : []))
  if (addresses.length > 0) return addresses
  throw new Fault('config/invalid', `${file}: there is no address of a root server`, {
    hint: 'Use a file with A and AAAA records, such as https://www.internic.net/domain/named.root',
  })
}

/** Anchors from DS and DNSKEY records. Faults: config/unreadable, config/invalid. */
export async function readTrustAnchors(file: string): Promise<readonly TrustAnchor[]> {
  const anchors = (await readRecords(file)).flatMap(({ name, type, data }): TrustAnchor[] => {
    const zone = foldCase(name)
    const octets = dataOctets(data)
    if (type === types.DS) return [{ zone, ds: octets }]
    const key = type === types.DNSKEY ? readDnskey(zone, octets) : undefined
    return key === undefined ? [] : [{ zone, ds: dsBytes(key, digestTypes.SHA256) }]
  })
  if (anchors.length > 0) return anchors
  throw new Fault('config/invalid', `${file}: there is no DS or DNSKEY record`)
}

/** Returns undefined if the file is missing or not JSON. Tracking then restarts from the configured anchors. */
export function readAnchorState(file: string | undefined): unknown {
  try {
    return file === undefined ? undefined : JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return undefined
  }
}

/** A file that cannot be written only means that the 30 days of a new key start again. */
export function writeAnchorState(file: string | undefined, state: AnchorState): void {
  if (file !== undefined)
    writeWhole(file, `${JSON.stringify(state, null, 2)}\n`, { folder: 0o755 }).catch(() => {})
}
