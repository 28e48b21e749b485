// Generates the table of settings in docs/reference/limits.md. A setting that is named like a limit must be listed
// here, or the types fail.

import { quantityText } from '../../base/text/units.ts'
import { type SettingName, settingDefinitions } from '../../config/all-settings.ts'
import { type NumberName, privateRules } from '../../config/private-defaults.ts'

type NamedAsLimit = Extract<SettingName, `${string}${'Max' | 'PerS' | 'PerHour'}`>

/** Sizes of caches and tuning of protocols, which refuse no request. */
type Internal =
  | `${'membership' | 'pgrid' | 'records' | 'clients' | 'cache'}.${string}`
  | 'dns.addressesMax'
  | 'dns.udpBytesMax'
  | 'dns.answerCacheMax'
  | 'site.variantBytesMax'
  | 'gateway.cacheBytesMax'
  | 'store.memoryBytesMax'
  | 'store.scrubBytesPerS'
  | 'content.auditBytesPerS'
  | 'content.requestsPerProviderMax'

type Row = readonly [what: string, atTheLimit: string]

const seeFunctions = 'see [functions](../features/functions.md#limits)'

const rows: Record<Exclude<NamedAsLimit, Internal>, Row> & Partial<Record<NumberName, Row>> = {
  'store.bytesMax': ['versions and objects of all sites', 'publications are refused, and objects from 75 %'],
  'content.siteBytesMax': ['one version', 'the publication is refused'],
  'functions.diskBytesMax': ['values and databases of all sites', 'writes that add data are refused'],
  'functions.storeBytesMax': ['values of a site', 'writes that add data are refused'],
  'functions.databaseBytesMax': ['one database', '`SQLITE_FULL`'],
  'functions.objectBytesMax': ['objects of a site', 'new objects are refused'],
  'functions.processesMax': ['sites whose functions run', 'an idle one gives way, or 503'],
  'functions.requestsMax': ['concurrent requests to the functions of a site', 'requests wait, then 503'],
  'functions.memoryBytesMax': ['memory of the functions of a site', seeFunctions],
  'functions.processorMs': ['CPU time of functions', seeFunctions],
  'redis.processesMax': [
    'running stores, and sites with running databases',
    'requests to a further one fail',
  ],
  'cache.bytesMax': ['responses of origins in memory', 'the cache evicts'],
  'store.memoryBytesMax': ['files of sites in memory', 'the cache evicts'],
  'requestLog.bytesMax': ['request log of all sites', 'the largest site loses its oldest lines'],
  'hosting.memoryBytesMax': ['memory of all applications', 'the machine refuses a further one'],
  'hosting.processors': ['cores of all applications', 'the machine refuses a further one'],
  'hosting.imageBytesMax': ['images of an application', 'the deployment fails'],
  'hosting.volumeBytesMax': ['volumes of an application', 'its writes fail'],
  'hosting.bytesPerSMax': ['traffic of an application per second', 'it is slowed'],
  'discovery.carriedMax': ['services behind NAT', 'a further tunnel is refused'],
  'certificates.ordersPerHour': ['certificate orders', 'the order is repeated later'],
  'certificates.sharesPerPeerPerHour': ['certificates sent to another edge', 'that edge asks again later'],
  'domains.countMax': ['domains', 'a further one is not served'],
  'domains.lookupsMax': ['concurrent checks of delegations', 'checks wait'],
  'domains.perMinMax': ['checks of new domains per minute', 'checks wait'],
  'zones.bytesMax': ['records of a domain', 'changes are refused'],
  'zones.totalBytesMax': ['records of all domains', 'changes and new zones are refused'],
  'zones.countMax': ['published zones', 'a further one is not served'],
  'http.connectionsMax': ['connections', 'an idle one is closed, or else the new one'],
  'http.connectionsPerClientMax': ['connections of a client', 'an idle one is closed, or else the new one'],
  'http.requestsPerClientPerS': ['requests of a client', '429'],
  'http.handshakesPerClientPerS': ['TLS handshakes of a client', 'the connection is closed'],
  'http.activeResponsesMax': ['concurrent responses', '503'],
  'http.headBytesMax': ['header of a request', '414 or 431'],
  'http.rateMinBytesPerS': ['lowest speed of a visitor', 'the response is cut off'],
  'origin.connectionsMax': ['concurrent requests to an origin', 'requests wait'],
  'origin.requestsPerSiteMax': [
    'concurrent requests to the origins of a site',
    'requests wait for 30 s, then 503',
  ],
  'origin.waitingPerSiteMax': ['requests that wait for the origins of a site', '503'],
  'origin.bufferBytesMax': ['one buffered upload or response', 'it is streamed'],
  'origin.bufferTotalBytesMax': ['all buffered uploads and responses', 'further ones are streamed'],
  'origin.streamsPerSiteMax': ['streams and WebSockets to the origins of a site', '503'],
  'dns.tcpConnectionsMax': ['DNS connections', 'an idle one is closed, or else the new one'],
  'dns.rrl.responsesPerS': ['identical UDP responses to a network', 'they are dropped or truncated'],
  'dns.rrl.prefixResponsesPerS': [
    'all UDP responses to a network; 0 is off',
    'they are dropped or truncated',
  ],
}

/** Returns `page` with a current table. */
export function limitsPage(page: string): string {
  const names = new Set([...Object.keys(rows), ...Object.keys(privateRules)] as NumberName[])
  const lines = [...names].map(name => {
    const { default: general, unit, description } = settingDefinitions[name]
    const [what, atTheLimit] = rows[name] ?? [description, '']
    const cells = [
      `\`${name}\``,
      what,
      quantityText(general, unit),
      privateRules[name]?.text ?? '',
      atTheLimit,
    ]
    return `| ${cells.join(' | ')} |\n`
  })
  const head = '| setting | limits | default | in a private network | at the limit |\n|---|---|--:|---|---|\n'
  return page.replace(/^\| setting \|.*\n(\|.*\n)*/m, () => head + lines.join(''))
}
