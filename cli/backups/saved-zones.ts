// The DNS records in a backup. Those of a domain become a zone file for `inxt domain import`.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { zoneFileOf } from '../../client/domains/export-zone.ts'
import { parsePublishedFile } from '../../client/domains/published-file.ts'
import { isOwn } from '../../client/domains/read-records.ts'
import { readSiteFile } from '../../client/io/read-blocks-from-edges.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { zoneFileName } from '../../resolver/dnssec/validate-publication.ts'
import { logKey } from '../../services/domains/change-logs.ts'
import { LogFile, logFilesIn } from '../../services/domains/io/log-file.ts'
import { decodeRoot } from '../../services/live-network.ts'
import { printWarning } from '../terminal.ts'
import { notInBackup, type SavedItem, type UnpackedBackup } from './unpacked-backup.ts'

export async function savedZones(backup: UnpackedBackup): Promise<SavedItem[]> {
  const network = networkIdOf(backup.addresses)
  const logs = await readLogs(backup.data, network)
  const zonehashes = new Map(Array.from(backup.registry.names(), ({ node, zonehash }) => [node, zonehash]))
  const zones = backup.registry.claims().flatMap(({ name: domain, owner, site }) => {
    const log = logs.get(logKey({ domain, owner })) ?? new ChangeLog({ network, domain, owner })
    const root = log.settings.published || decodeRoot(zonehashes.get(site) ?? '0x')
    return log.hasZone || root !== undefined ? { domain, owner, log, root } : []
  })
  const claims = Map.groupBy(zones, ({ domain }) => domain)
  return zones.map(({ domain, owner, log, root }) => ({
    // Anybody can claim a domain in an open network.
    name: claims.get(domain)!.length > 1 ? `${domain}/${owner}` : domain,
    async extract(file) {
      const sets = log.hasZone ? log.recordSets() : await publishedSets(backup, domain, root!)
      await writeFile(file, zoneFileOf(log, sets.filter(isOwn), []), 'latin1')
      // An import signs a zone by default. The option does not affect a zone that has been signed since.
      const options = log.hasZone && !log.settings.signing ? ['--unsigned'] : []
      return { command: path => ['domain', 'import', domain, path, ...options] }
    },
  }))
}

async function readLogs(data: string, network: string): Promise<Map<string, ChangeLog>> {
  const logs = new Map<string, ChangeLog>()
  for (const file of await logFilesIn(join(data, 'domains'))) {
    try {
      const log = await new LogFile(file).read(network)
      logs.set(logKey(log.id), log)
    } catch (error) {
      if (!isFault(error)) throw error
      printWarning(`the records of one domain are damaged in this backup: ${error.message}`)
    }
  }
  return logs
}

async function publishedSets(
  { get, manifest }: UnpackedBackup,
  domain: string,
  root: string,
): Promise<readonly RecordSet[]> {
  const octets = await readSiteFile(get, parseCid(root), zoneFileName, fileLimits.large)
  const file = octets && parsePublishedFile(root, octets)
  if (file?.zone !== domain) throw notInBackup(manifest, `the backup has no records of ${domain}`)
  return file.sets
}
