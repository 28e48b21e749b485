// Reads the sites of an edge from its data folder. Edges up to release 0.5.0 have no route for them.

import { join } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import { isLabel } from '../../registry-contract/names/label.ts'
import { parseConfirmed } from '../../resolver/delegation/save-confirmed-domains.ts'
import { readSavedVersions } from '../../services/content/follow-versions.ts'
import { type SiteVisits, testedSitesMax } from '../../services/publish/api/smoke-test.ts'

const domainsMax = 10

/** Returns a few domains, and the sites. These releases did not record which pages are public. */
export async function readSavedVisits(data: string, suffix: string): Promise<SiteVisits[]> {
  const labels = (await readSavedVersions(data)).map(([label]) => label).filter(isLabel)
  const sites = labels.slice(0, testedSitesMax).map(label => `${label}.${suffix}`)
  const saved = parseConfirmed(
    await readJson(join(data, 'domains.json'), fileLimits.large).catch(withoutFault),
  )
  const domains = (saved ?? []).map(({ domain }) => domain).filter(host => /^[a-z0-9_.-]{1,253}$/.test(host))
  return [...domains.slice(0, domainsMax), ...sites].map(host => ({ host, named: [], visited: [], seen: [] }))
}
