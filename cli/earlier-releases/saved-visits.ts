// Reads the sites and the most requested paths of an edge from its data folder. Edges up to release 0.5.0 have no route
// for them.

import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type SiteVisits, testedSitesMax } from '../../base/api/smoke-test.ts'
import { withoutFault } from '../../base/fault.ts'
import { copyDatabase } from '../../base/io/copy-database.ts'
import { fileLimits, readJson } from '../../base/io/file.ts'
import { isSafeToRequest } from '../../base/smoke-test-paths.ts'
import { readSavedVersions } from '../../daemon/content/follow-versions.ts'
import { isLabel } from '../../registry-contract/names/label.ts'
import { parseConfirmed } from '../../resolver/delegation/save-confirmed-domains.ts'
import { labelOfTenure } from '../../services/tenures.ts'

interface RequestedPath {
  readonly label: string
  readonly path: string
  readonly requests: number
}

const domainsMax = 10
const rowsMax = 20_000

/**
 * Returns a few domains, and the sites with the busiest first. What cannot be read is left out. The edge's own process
 * must not copy the statistics: closing any descriptor of a file drops its locks (sqlite.org/howtocorrupt.html, 2.2).
 */
export async function readSavedVisits(data: string, suffix: string, isInEdge = false): Promise<SiteVisits[]> {
  // The statistics are optional, and the edge may be upgraded because they are damaged.
  const requested = isInEdge ? [] : await readRequestedPaths(data).catch(() => [])
  const paths = Map.groupBy(requested, ({ label }) => label)
  const stored = (await readSavedVersions(data)).map(([label]) => label)
  const labels = [...new Set([...paths.keys(), ...stored])].filter(isLabel).slice(0, testedSitesMax)
  const sites = labels.map(label => {
    const host = `${label}.${suffix}`
    const visited = (paths.get(label) ?? [])
      .filter(({ path }) => isSafeToRequest(path))
      .map(({ path, requests }) => ({ host, path, requests, hasSeveralVisitors: false }))
    return { host, named: [], visited }
  })
  const saved = parseConfirmed(
    await readJson(join(data, 'domains.json'), fileLimits.large).catch(withoutFault),
  )
  const domains = (saved ?? []).map(({ domain }) => domain).filter(host => /^[a-z0-9_.-]{1,253}$/.test(host))
  return [...domains.slice(0, domainsMax).map(host => ({ host, named: [], visited: [] })), ...sites]
}

/** Includes paths that have failed. The visit before the upgrade leaves those out. */
async function readRequestedPaths(data: string): Promise<RequestedPath[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-traffic-'))
  const copy = join(folder.path, 'traffic.sqlite')
  await copyDatabase(join(data, 'traffic.sqlite'), copy)
  using database = new DatabaseSync(copy)
  const query = `
    SELECT site, substr(unit, 6) AS path, total(amount) AS requests FROM usage1
    WHERE day >= (SELECT date(max(day), '-1 day') FROM usage1) AND unit GLOB 'path /*'
    GROUP BY 1, 2 ORDER BY 3 DESC LIMIT ${rowsMax}`
  return database
    .prepare(query)
    .all()
    .map(({ site, path, requests }) => ({
      label: labelOfTenure(`${site}`),
      path: `${path}`,
      requests: Number(requests),
    }))
}
