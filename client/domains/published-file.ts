// Reads the zone files of `inxt domain zone publish`. Only the machine with its keys can renew the signatures of such a
// file.

import { isFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { type RecordSet, setsOfRecords } from '../../resolver/changes/record-sets.ts'
import { publishedApex } from '../../resolver/dnssec/validate-publication.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { readZone } from '../../resolver/zone/parse-zone-file.ts'
import { readZoneFiles } from '../edges/edges-of-site.ts'
import { parseReplaced, type ReplacedRecords } from './replaced-records.ts'

export interface PublishedFile {
  readonly root: string
  /** Zone name without the trailing dot; undefined if the file is unreadable. */
  readonly zone: string | undefined
  readonly sets: readonly RecordSet[]
  readonly replaced?: ReplacedRecords
  /** Earliest signature expiry, if known. */
  readonly endsAtS?: number
}

/** Faults of the parser. */
export function parsePublishedFile(root: string, octets: Uint8Array): PublishedFile {
  const apex = publishedApex(octets)
  const { records } = readZone(Buffer.from(octets).toString('latin1'), apex)
  const { endsAtS } = lifetimeOf(spansOf(records), Math.floor(Date.now() / 1000))
  const zone = nameText(apex).slice(0, -1)
  return { root, zone, sets: setsOfRecords(records, apex), ...(Number.isFinite(endsAtS) && { endsAtS }) }
}

export async function readPublishedFile(
  edges: readonly EdgeEndpoint[],
  root: string,
): Promise<PublishedFile> {
  try {
    const { zone, replaced } = await readZoneFiles(edges, root)
    const file = parsePublishedFile(root, zone)
    return replaced ? { ...file, replaced: parseReplaced(Buffer.from(replaced).toString()) } : file
  } catch (error) {
    if (!isFault(error)) throw error
    return { root, zone: undefined, sets: [] }
  }
}

/** File referenced by the chain for a site, or by a domain's log. */
export type NamedFile = { readonly root: string } & ({ readonly site: string } | { readonly domain: string })

export interface ExpiringZone {
  /** Zone name. For an unreadable file, its site or domain instead, with a null time. */
  readonly name: string
  readonly endsAtS: number | null
}

/** Leaves out unsigned files, and a site's file for one of the domains in `servedByLog`. */
export async function expiringZones(
  files: readonly NamedFile[],
  servedByLog: readonly string[],
  read: (root: string) => Promise<PublishedFile>,
): Promise<ExpiringZone[]> {
  const found: ExpiringZone[] = []
  for (const file of files) {
    const { zone, endsAtS } = await read(file.root)
    if (zone === undefined) found.push({ name: 'site' in file ? file.site : file.domain, endsAtS: null })
    else if (endsAtS !== undefined && !('site' in file && servedByLog.includes(zone)))
      found.push({ name: zone, endsAtS })
  }
  return found
}
