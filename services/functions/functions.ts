// Functions at an edge of a network. Their code comes from published sites, and their values from the key-value store.

import { revokeLeases } from '../../base/io/threads/leased-answers.ts'
import type { Host, Peer, Service } from '../host.ts'
import { answerMs } from '../key-value/io/value-exchange.ts'
import type { KeyValueService } from '../key-value/key-value.ts'
import { smallValueBytesMax } from '../key-value/large-values.ts'
import { databaseRoutes } from '../key-value/sql/database-routes.ts'
import { createSiteDatabases } from '../key-value/sql/site-databases.ts'
import { tenureOfSpace } from '../key-value/value-spaces.ts'
import { siteFiles } from '../site-files.ts'
import { codeKeyRoutes, readCodeKey } from './code-keys.ts'
import { createOtherEdges } from './io/forward-to-edge.ts'
import { acceptVisits, connectForVisits, wayTo } from './io/forwarded-visits.ts'
import { functionTimeouts } from './io/function-requests.ts'
import { openObjects } from './io/open-objects.ts'
import { openResultCheck } from './io/repeat-at-other-edge.ts'
import { FunctionRunner } from './io/run-functions.ts'
import { functionService } from './io/share-functions.ts'
import { objectRoutes } from './objects/object-routes.ts'
import { followPublications } from './published-schedules.ts'
import { scheduleStore } from './schedule-store.ts'
import { secretRoutes } from './secret-routes.ts'
import { sentBy } from './sent-requests.ts'
import { openShutdownLog } from './shutdown-log.ts'
import { keysOf } from './site-key-values.ts'
import { createSecretCheck, createSiteSecrets } from './site-secrets.ts'
import { trialRoute } from './trial-route.ts'

/** An edge without functions considers this many others for a request. */
const edgesMax = 8

export async function openFunctions(
  host: Host,
  { store, values, keysOf: ownKeysOf, internalKeysOf }: KeyValueService,
): Promise<Service> {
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
  const secrets = createSiteSecrets(values, createSecretCheck(sites, host.networkId), date, host.tenures)
  host.siteRules.onPassword = secrets.reread
  // Secrets depend on the owner of a name, and are read again when an edge returns.
  for (const source of [sites, peers]) source.onChange(() => revokeLeases(secrets.epoch))
  const tenureOf = (label: string): string => host.tenures.keyOf(label)
  const schedules = scheduleStore(values, store, tenureOf, date, host.mayBeTrial)
  const onBug = (err: unknown): void => log.error({ err }, 'finding schedules failed because of a bug')
  sites.onChange(followPublications({ clock, files, rootOf: sites.rootOf, schedules, onBug }))
  const databasesOf = createSiteDatabases(internalKeysOf, clock.now)
  const functions = new FunctionRunner({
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
    elsewhere: others.request,
    onShutdownLog: await openShutdownLog(host),
    rules: host.origins,
    isIsolated: sites.isIsolated,
    use: usage => host.usage.add({ service: 'functions', ...usage }),
    onLog: (tenure, line) => sites.logs.add(tenure, { at: date(), ...line }),
  })
  const pipeline = () => functions.pipeline.handler
  acceptVisits({
    channel: peers.channel,
    sites,
    pipeline,
    onBug: err => log.error({ err }, 'a forwarded request failed because of a bug'),
  })
  const compare = openResultCheck(host, {
    edgesOf: othersOf,
    sentBy: label => sentBy(functions.sent, label),
    pipeline,
    requestAt: (edge, request) => others.requestAt(wayTo(peers.channel, edge, answerMs), request),
  })
  return {
    functions: functionService(functions, { nearest, connect, compare }),
    routes: {
      ...secretRoutes(host, secrets),
      ...codeKeyRoutes(host, values),
      ...objectRoutes(host, objectsOf),
      ...databaseRoutes(host, databasesOf),
      ...trialRoute(host, { functions, pipeline, databasesOf, rereadSecrets: secrets.reread }),
    },
  }
}
