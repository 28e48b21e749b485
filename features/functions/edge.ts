// Functions at an edge of a network. Their code comes from published sites, and their values from the key-value store.

import { createOtherEdges } from '../../edge/io/origin/forward-to-edge.ts'
import { servesSite } from '../../services/calling-edge.ts'
import type { EdgeParts } from '../../services/feature.ts'
import { readOptions } from '../../services/function-files/read-options.ts'
import type { Host, Peer, Service } from '../../services/host.ts'
import { answerMs } from '../../services/key-value/io/value-exchange.ts'
import type { KeyValueService } from '../../services/key-value/key-value.ts'
import { tenureOfSpace } from '../../services/key-value/value-spaces.ts'
import type { SecretService } from '../../services/secrets/secrets.ts'
import { siteFiles } from '../../services/site-files.ts'
import { usageUnits } from '../../services/usage/api/usage.ts'
import type { StoreService } from '../stores/edge.ts'
import { smallValueBytesMax } from '../stores/service/large-values.ts'
import { followPublications, type PublicationOptions } from './service/follow-publications.ts'
import { acceptVisits, connectForVisits, wayTo } from './service/io/forwarded-visits.ts'
import { functionTimeouts } from './service/io/function-requests.ts'
import { FunctionRunner } from './service/io/run-functions.ts'
import { functionService } from './service/io/share-functions.ts'
import { LiveMigrations } from './service/live-migrations.ts'
import { scheduleStore } from './service/schedule-store.ts'
import { openShutdownLog } from './service/shutdown-log.ts'
import { keysOf } from './service/site-key-values.ts'

/** An edge without functions considers this many others for a request. */
const edgesMax = 8

export async function open(host: Host, { opened }: EdgeParts): Promise<Service> {
  const { store, values } = opened['keyValue'] as KeyValueService
  const { feature: storage, stores } = opened['stores'] as StoreService
  const { store: secrets, privateVersions } = opened['secrets'] as SecretService
  const { settings, stack, sites, peers, clock, date, log } = host
  const othersOf = (label: string): readonly Peer[] =>
    sites.edgesOf(label).filter(({ peer }) => peer !== peers.self)
  const nearest = (label: string) => peers.nearest(othersOf(label), edgesMax)
  const connect = (peer: string) => connectForVisits(peers.channel, peer, answerMs)
  const others = createOtherEdges({
    ...functionTimeouts(settings),
    edgesOf: label => nearest(label).map(edge => wayTo(peers.channel, edge, answerMs)),
    now: date,
  })
  stack.defer(others.close)
  const files = siteFiles(sites.getBlock)
  const tenureOf = (label: string): string => host.tenures.keyOf(label)
  const schedules = scheduleStore(values, store, tenureOf, date, host.mayBeTestRestore)
  const migrations = new LiveMigrations({
    sites,
    targetOf: stores.targetOf,
    migrationsOf: version => functions.migrationsOf(version),
    date,
  })
  const functions: FunctionRunner = new FunctionRunner({
    ...host,
    files,
    rootOf: sites.rootOf,
    schedules,
    ownerOf: label => sites.ownerOf(label) ?? label,
    tenureOf,
    secrets,
    privateVersions,
    labelOf: sites.labelOf,
    refusesCall: (caller, called) =>
      sites.belongTogether(caller, called) ? undefined : 'it is not registered, or has another owner',
    countryOf: host.countryOfClient,
    keysOf: space =>
      space === tenureOfSpace(space)
        ? storage.require().keysOf(space)
        : { ...keysOf(values, space), valueBytesMax: smallValueBytesMax },
    objectsOf: space => storage.require().objectsOf(space),
    databasesOf: (...site) => storage.require().databasesOf(...site),
    openStores: storage.open,
    migrations,
    elsewhere: others.request,
    shieldOf: opened['proxy']?.proxy?.shieldOf,
    storeRttMs: label => peers.rttMs(stores.homeOf(label) ?? peers.self),
    onShutdownLog: await openShutdownLog(host),
    rules: host.origins,
    isIsolated: sites.isIsolated,
    use: usage =>
      host.usage.add({ service: usage.unit in usageUnits.functions ? 'functions' : 'traffic', ...usage }),
    onLog: (tenure, line) => sites.logs.add(tenure, { at: date(), ...line }),
  })
  const onPublication = (what: string, task: PublicationOptions['task']): void => {
    const onBug = (err: unknown): void => log.error({ err }, `${what} failed because of a bug`)
    const isResponsible = schedules.keeps
    sites.onChange(followPublications({ clock, rootOf: sites.rootOf, isResponsible, task, onBug }))
  }
  onPublication('finding schedules', async ({ label, root }) => {
    if ((await readOptions(files, root))?.crons.length) await schedules.register(label)
  })
  onPublication('applying migrations', async version => {
    if (!host.mayBeTestRestore()) await migrations.afterPublication(version)
  })
  acceptVisits({
    channel: peers.channel,
    sites,
    serves: (label, peer) => servesSite(host, label, peer),
    isPrivateNetwork: host.isPrivateNetwork,
    pipeline: () => functions.pipeline.handler,
    onBug: err => log.error({ err }, 'a forwarded request failed because of a bug'),
  })
  return { functions: functionService(functions, { nearest, connect }) }
}
