// Functions at an edge of a network. Their code comes from published sites, and their values from the key-value store.

import { withoutFault } from '../../base/fault.ts'
import { revokeLeases } from '../../base/io/threads/leased-answers.ts'
import { createOtherEdges } from '../../edge/io/origin/forward-to-edge.ts'
import { servesSite } from '../../services/calling-edge.ts'
import { envOf } from '../../services/function-files/load-program.ts'
import { bindingsOf } from '../../services/function-files/options-file.ts'
import { readOptions } from '../../services/function-files/read-options.ts'
import type { Host, Peer, Service } from '../../services/host.ts'
import { openObjects } from '../../services/key-value/io/open-objects.ts'
import { answerMs } from '../../services/key-value/io/value-exchange.ts'
import type { KeyValueService } from '../../services/key-value/key-value.ts'
import { smallValueBytesMax } from '../../services/key-value/large-values.ts'
import { objectRoutes } from '../../services/key-value/objects/object-routes.ts'
import type { MigrationTarget } from '../../services/key-value/sql/apply-migrations.ts'
import { databaseRoutes } from '../../services/key-value/sql/database-routes.ts'
import { createSiteDatabases } from '../../services/key-value/sql/site-databases.ts'
import { storeCheckRoute } from '../../services/key-value/store-check.ts'
import { tenureOfSpace } from '../../services/key-value/value-spaces.ts'
import { codeKeyRoutes, readCodeKey } from '../../services/secrets/code-keys.ts'
import { requireAdmitted, secretRoutes } from '../../services/secrets/secret-routes.ts'
import {
  createSecretCheck,
  createSiteSecrets,
  keepSecretsCurrent,
} from '../../services/secrets/site-secrets.ts'
import { siteFiles } from '../../services/site-files.ts'
import { smokeTestRoute } from '../../services/smoke-test/smoke-test-route.ts'
import { usageUnits } from '../../services/usage/api/usage.ts'
import { followPublications, type PublicationOptions } from './service/follow-publications.ts'
import { acceptVisits, connectForVisits, wayTo } from './service/io/forwarded-visits.ts'
import { functionTimeouts } from './service/io/function-requests.ts'
import { FunctionRunner, type FunctionSources } from './service/io/run-functions.ts'
import { functionService } from './service/io/share-functions.ts'
import { LiveMigrations } from './service/live-migrations.ts'
import { scheduleStore } from './service/schedule-store.ts'
import { openShutdownLog } from './service/shutdown-log.ts'
import { keysOf } from './service/site-key-values.ts'

/** An edge without functions considers this many others for a request. */
const edgesMax = 8

export async function openFunctions(
  host: Host,
  { store, values, watch, keysOf: ownKeysOf, internalKeysOf, checkedStores, homeOf }: KeyValueService,
  shieldOf?: FunctionSources['shieldOf'],
): Promise<Service & Pick<FunctionRunner, 'privateVersions'>> {
  const objectsOf = await openObjects(host, internalKeysOf)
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
  const isSigned = createSecretCheck(sites, host.networkId)
  const secrets = createSiteSecrets(values, watch, isSigned, date, host.tenures)
  keepSecretsCurrent(host, secrets)
  host.siteRules.onPassword = secrets.reread
  // Secrets depend on the owner of a name, and are read again when an edge returns.
  for (const source of [sites, peers]) source.onChange(() => revokeLeases(secrets.epoch))
  const tenureOf = (label: string): string => host.tenures.keyOf(label)
  const schedules = scheduleStore(values, store, tenureOf, date, host.mayBeTestRestore)
  const databasesOf = createSiteDatabases(internalKeysOf, clock.now)
  const targetOf = (label: string): MigrationTarget => {
    const tenure = tenureOf(label)
    return {
      access: databasesOf(tenure, false),
      onLog: line => sites.logs.add(tenure, { at: date(), ...line }),
    }
  }
  const migrations = new LiveMigrations({
    sites,
    targetOf,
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
    codeKeyOf: (tenure, keyId) => readCodeKey(values, tenure, keyId),
    labelOf: sites.labelOf,
    refusesCall: (caller, called) =>
      sites.belongTogether(caller, called) ? undefined : 'it is not registered, or has another owner',
    countryOf: host.countryOfClient,
    keysOf: space =>
      space === tenureOfSpace(space)
        ? ownKeysOf(space)
        : { ...keysOf(values, space), valueBytesMax: smallValueBytesMax },
    objectsOf,
    databasesOf,
    migrations,
    elsewhere: others.request,
    shieldOf,
    storeRttMs: label => peers.rttMs(homeOf(label) ?? peers.self),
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
  const pipeline = () => functions.pipeline.handler
  acceptVisits({
    channel: peers.channel,
    sites,
    serves: (label, peer) => servesSite(host, label, peer),
    isPrivateNetwork: host.isPrivateNetwork,
    pipeline,
    onBug: err => log.error({ err }, 'a forwarded request failed because of a bug'),
  })
  const lacksSecret = async (label: string): Promise<boolean> => {
    const root = sites.rootOf(label)
    if (root === undefined) return false
    requireAdmitted(host, label)
    const options = await functions.declaredBy({ label, root })
    if (options === undefined || options.secrets.length === 0) return false
    return envOf(options, await secrets.reread(label)).missing.length > 0
  }
  const liveOptions = async (label: string) => {
    const root = sites.rootOf(label)
    return root === undefined ? undefined : await functions.declaredBy({ label, root }).catch(withoutFault)
  }
  const boundBuckets = async (label: string) => Object.values((await liveOptions(label))?.buckets ?? {})
  const boundDatabases = async (label: string) =>
    Object.values((await liveOptions(label))?.databases ?? {}).map(({ name }) => name)
  return {
    privateVersions: functions.privateVersions,
    functions: functionService(functions, { nearest, connect }),
    routes: {
      ...secretRoutes(host, secrets, async label => bindingsOf(await liveOptions(label))),
      ...storeCheckRoute(host, checkedStores, lacksSecret),
      ...codeKeyRoutes(host, values),
      ...objectRoutes(host, objectsOf, boundBuckets),
      ...databaseRoutes(host, databasesOf, boundDatabases),
      ...smokeTestRoute(host, { files, functions, pipeline, targetOf, rereadSecrets: secrets.reread }),
    },
  }
}
