// The rows of the growth benchmark, in the order in which they run.

import assert from 'node:assert/strict'
import { delay } from '../../base/io/clock.ts'
import * as inxt from '../../client/inxt.ts'
import type { Usage } from './agency.ts'
import * as grow from './grow.ts'
import { added, dataSite, proxiedSite, type Size, type Stage, staticHost, staticSite } from './grow.ts'
import { outsideAddress } from './outside.ts'

export type Figures = Usage & { readonly failures: number }

/** May return figures that replace the measured ones. */
type Action = (stage: Stage) => Promise<unknown>

export interface Row {
  readonly name: string
  /** What the work may grow with. Without it, the job is the same at every size. */
  readonly job?: (stage: Stage) => number
  /** The row grows the network for all others, or for those whose names begin with its own. */
  readonly grows?: 'all' | 'own'
  /** Runs first, and is not measured. */
  readonly prepare?: Action
  readonly command?: (stage: Stage) => string
  /** A call that is repeated, so that loading its code does not count. */
  readonly library?: Action
  /** Work of this process that runs once. */
  readonly once?: (stage: Stage) => Promise<Partial<Figures> | undefined>
  readonly dashboard?: Action
  /** Limits of the first of these at the large size. `figuresOf` returns those of an earlier row. */
  readonly aim?: (stage: Stage, figuresOf: (row: string) => Figures | undefined) => Partial<Figures>
}

const all =
  (...kinds: (keyof Size)[]) =>
  ({ size }: Stage): number =>
    kinds.reduce((sum, kind) => sum + size[kind], 0)
const onlyNew = (kind: keyof Size) => (stage: Stage) => added(stage, kind).length
const operation =
  (name: string, input: object = {}): Action =>
  ({ agency }) =>
    agency.dashboard('/do/operation', { name, input })

const pathOf = (name: string, { agency, size }: Stage): string => agency.write(`${name}-${size.sites}`, [])
function writeFiles(name: string, numbers: readonly number[], { agency, size }: Stage): Promise<string> {
  const files = grow.smallFiles(name, numbers)
  return Promise.resolve(agency.write(`${name}-${size.sites}`, [['index.html', name], ...files]))
}
let changes = 0
const changedPage = ({ agency }: Stage): string =>
  agency.write(staticSite, [['index.html', `<p>${changes++}`]])
/** 1,000 files at the default size. */
const batch = ({ size }: Stage): number[] => Array.from({ length: 4 * size.sites }, (_, i) => size.files + i)
const zone = 'zone0.com'
const site = staticSite
const data = { site: dataSite }
const bucket = { ...data, bucket: 'uploads' }
const day = { sites: [site], days: 1 }

const restart: Omit<Row, 'name'> = {
  prepare: ({ agency }) => agency.stopEdge(0),
  // The requests of this process only probe for the first page.
  once: async ({ agency }) => ({
    edgesS: await agency.startEdge(0, grow.domainOf(0)),
    clientS: 0,
    requests: 0,
    bytes: 0,
  }),
}

export const restS = 10

export const rows: readonly Row[] = [
  {
    name: 'parallel-publish',
    grows: 'all',
    job: onlyNew('sites'),
    once: async stage => ({ failures: await grow.addSites(stage) }),
    aim: () => ({ failures: 0 }),
  },
  {
    name: 'first-visits',
    grows: 'all',
    job: onlyNew('domains'),
    once: async stage => ({ failures: await grow.addDomains(stage) }),
    aim: () => ({ failures: 0 }),
  },
  {
    name: 'domain-add',
    grows: 'all',
    job: onlyNew('zones'),
    command: stage => `domain add ${grow.writeZones(stage)} --yes`,
  },
  {
    name: 'publish-large',
    grows: 'all',
    job: onlyNew('files'),
    prepare: stage => writeFiles('large', added(stage, 'files'), stage),
    command: stage => `publish ${pathOf('large', stage)} large${stage.size.sites} --yes`,
  },
  { name: 'restart', ...restart, aim: () => ({ edgesS: 3 }) },
  {
    name: 'rest',
    grows: 'all',
    job: all('sites'),
    prepare: () => delay(5000),
    once: () => delay(1000 * restS).then(() => undefined),
  },
  {
    name: 'status',
    command: () => `status --roots ${outsideAddress}`,
    library: ({ network }) => inxt.status(network),
    dashboard: ({ agency }) => agency.dashboard('/network'),
    aim: () => ({ requests: 40 }),
  },
  { name: 'doctor', command: () => `doctor --roots ${outsideAddress}` },
  {
    name: 'sites',
    job: all('sites'),
    command: () => 'sites',
    library: ({ network }) => inxt.listSites({ network }),
  },
  { name: 'site-page', dashboard: ({ agency }) => agency.dashboard(`/site-page?owner=${agency.account}`) },
  {
    name: 'publish-page',
    command: stage => `publish ${changedPage(stage)} ${site} --yes`,
    library: stage => inxt.publish(changedPage(stage), site, { network: stage.network }),
  },
  {
    name: 'history',
    command: () => `history ${site}`,
    library: ({ network }) => inxt.listVersions({ network, site }),
    dashboard: ({ agency }) => agency.dashboard('/do/site', { name: site }),
  },
  {
    name: 'rollback',
    prepare: stage => inxt.publish(changedPage(stage), site, { network: stage.network }),
    command: () => `rollback ${site} --yes`,
  },
  {
    name: 'network-history',
    command: () => 'network history',
    library: ({ network }) => inxt.listChanges({ network }),
    dashboard: operation('member.history', { limit: 30 }),
    aim: () => ({ requests: 15 }),
  },
  {
    name: 'members',
    command: () => 'network members',
    library: ({ network }) => inxt.listMembers({ network }),
    dashboard: operation('member.list'),
  },
  {
    name: 'domain-list',
    job: all('domains', 'zones'),
    command: () => 'domain list',
    library: ({ network }) => inxt.listDomains({ network }),
    dashboard: operation('domain.list'),
  },
  {
    name: 'dns-add',
    command: () => `domain dns add ${zone} host${changes++} A 192.0.2.2`,
    library: ({ network }) =>
      inxt.addRecord({ network, domain: zone, name: `host${changes++}`, type: 'A', data: '192.0.2.2' }),
  },
  {
    name: 'dns-list',
    command: () => `domain dns list ${zone}`,
    library: ({ network }) => inxt.listRecords({ network, domain: zone }),
    dashboard: operation('dns.list', { domain: zone }),
  },
  {
    name: 'dns-export',
    job: all('domains', 'zones'),
    command: stage => `domain dns export --out ${pathOf('export', stage)}`,
    library: ({ network }) => inxt.exportAllRecords({ network }),
    // 2 MB for 222 zones.
    aim: stage => ({ bytes: (2e6 * all('domains', 'zones')(stage)) / 222 }),
  },
  {
    name: 'stats',
    command: () => `stats ${site}`,
    library: ({ network }) => inxt.readStatistics({ network, ...day }),
    dashboard: operation('site.statistics', day),
  },
  {
    name: 'purge',
    command: () => `purge ${proxiedSite} --all`,
    library: ({ network }) => inxt.purgeSite({ network, site: proxiedSite, all: true }),
    dashboard: operation('origin.purge', { site: proxiedSite, urls: [], prefixes: [], tags: [], all: true }),
  },
  {
    name: 'rules',
    command: () => `rule list ${site}`,
    library: ({ network }) => inxt.listRules({ network, site }),
    dashboard: operation('rule.list', { site }),
  },
  {
    name: 'secrets',
    command: () => `secret list ${dataSite}`,
    library: ({ network }) => inxt.listSecrets({ network, ...data }),
    dashboard: operation('secret.list', data),
  },
  {
    name: 'batch-publish',
    job: stage => batch(stage).length,
    prepare: stage => writeFiles('batch', batch(stage), stage),
    command: stage => `publish ${pathOf('batch', stage)} batch${stage.size.sites} --yes`,
  },
  {
    name: 'batch-put',
    job: stage => batch(stage).length,
    prepare: stage => writeFiles('put', batch(stage), stage),
    command: stage => `bucket put batch${stage.size.sites} ${pathOf('put', stage)} ${dataSite} --yes`,
    aim(_, figuresOf) {
      const published = figuresOf('batch-publish')
      return published ? { clientS: 2 * published.clientS, edgesS: 2 * published.edgesS } : {}
    },
  },
  {
    name: 'objects',
    grows: 'own',
    job: onlyNew('objects'),
    prepare: stage => writeFiles('objects', added(stage, 'objects'), stage),
    command: stage => `bucket put uploads ${pathOf('objects', stage)} ${dataSite} --yes`,
  },
  {
    name: 'objects-list',
    command: () => `bucket list uploads ${dataSite}`,
    library: ({ network }) => inxt.listObjects({ network, ...bucket }),
    dashboard: operation('object.list', { ...bucket, prefix: '' }),
  },
  {
    name: 'objects-put',
    command: stage => `bucket put uploads/one ${changedPage(stage)}/index.html ${dataSite}`,
  },
  {
    name: 'keys',
    grows: 'own',
    job: onlyNew('keys'),
    once: stage => grow.addKeys(stage).then(() => undefined),
  },
  {
    name: 'keys-list',
    command: () => `kv list ${dataSite}`,
    library: ({ network }) => inxt.listValues({ network, ...data }),
    dashboard: operation('value.list', data),
  },
  {
    name: 'keys-get',
    command: () => `kv get key0 ${dataSite}`,
    library: ({ network }) => inxt.getValue({ network, ...data, key: 'key0' }),
    dashboard: operation('value.get', { ...data, key: 'key0' }),
  },
  {
    name: 'log',
    grows: 'own',
    job: all('lines'),
    prepare: grow.addLogLines,
    command: () => `logs ${site} --requests --since 1d --path /999`,
  },
  {
    name: 'log-export',
    job: all('lines'),
    async once({ network, size }) {
      const { lines } = await inxt.exportRequests({ network, site, format: 'csv', write() {} })
      assert.ok(lines >= size.lines, `${staticHost} has only ${lines} lines`)
      return undefined
    },
  },
  {
    name: 'backup',
    job: all('sites'),
    command: ({ agency, size }) => `edge backup backup-${size.sites}.tar --data ${agency.dataOf(0)}`,
  },
  { name: 'restart-with-data', ...restart },
  {
    name: 'renewal',
    job: all('domains'),
    prepare: grow.proposeRenewals,
    once: stage => grow.awaitRenewals(stage).then(() => undefined),
  },
]
