// The zones and sites of other teams in the backup of their host, for an owner that has lost its recovery key.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { copiedRecord } from '../../resolver/transfer/copied-zone.ts'
import { recordText } from '../../resolver/wire/presentation.ts'
import type { ZoneCopy } from '../../services/partners/api.ts'
import { sitesFile, zonesFile } from '../../services/partners/copy-files.ts'
import { extractSite } from './saved-sites.ts'
import type { SavedItem, UnpackedBackup } from './unpacked-backup.ts'

const signingTypes = ['RRSIG', 'NSEC', 'NSEC3', 'NSEC3PARAM', 'DNSKEY', 'CDS', 'CDNSKEY']

const readSaved = (data: string, name: string) =>
  readJson(join(data, name), fileLimits.large).catch(withoutFault)

export async function copiedZones({ data }: Pick<UnpackedBackup, 'data'>): Promise<SavedItem[]> {
  const json = await readSaved(data, 'partner-zones.json')
  return (v.is(zonesFile, json) ? json.zones : []).map(([, { copy }]) => ({
    name: copy.name,
    async extract(file) {
      await writeFile(file, zoneFileOf(copy), 'latin1')
      return { command: path => ['domain', 'add', copy.name, path] }
    },
  }))
}

/** Each name has the id of its partnership, because the host may have a site of the same name. */
export async function copiedSites(backup: UnpackedBackup): Promise<SavedItem[]> {
  const json = await readSaved(backup.data, 'partner-sites.json')
  return (v.is(sitesFile, json) ? json.owners : []).flatMap(([id, { sites }]) =>
    sites.map(({ name, root }) => ({
      name: `${name}@${id}`,
      extract: (path: string) => extractSite(backup, name, parseCid(root), path, []),
    })),
  )
}

/** Leaves out the records that name the lost servers and keys, and that new edges make again. */
function zoneFileOf({ name: domain, records, sites }: ZoneCopy): string {
  const siteAt = new Map(sites.flatMap(({ name, hosts }) => hosts.map(host => [`${host}.`, name])))
  const isGenerated = (line: string): boolean => {
    const [name = '', , , type = '', data = ''] = line.split(' ')
    if (signingTypes.includes(type) || (type === 'NS' && name === `${domain}.`)) return true
    if (data.startsWith('"dnslink=')) return siteAt.has(name.replace(/^_dnslink\./, ''))
    return siteAt.has(name) && ['A', 'AAAA', 'HTTPS'].includes(type)
  }
  const lines = records.map(line => recordText(copiedRecord(line))).filter(line => !isGenerated(line))
  const hosts = [...siteAt].map(
    ([host, site]) => `; inxt: ${host.slice(0, -domain.length - 2) || '@'} 30 SITE ${site}`,
  )
  return [`$ORIGIN ${domain}.`, ...lines, ...hosts, ''].join('\n')
}
