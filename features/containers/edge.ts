// Applications in containers at an edge: its offer, the applications that it runs, and the way to those of others.
//
//   site: /api/* app:myapp ─► origin of myapp ─┬─► container on this machine
//                                              └─► another edge ─► its container

import { resolve } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { createEpoch, type Epoch, revokeLeases } from '../../base/io/threads/leased-answers.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { combineServices } from '../../services/combine-services.ts'
import type { EdgeParts } from '../../services/feature.ts'
import type { HealthChecks } from '../../services/health/health-checks.ts'
import type { Host, OpenApplication, Service } from '../../services/host.ts'
import { siteFiles } from '../../services/site-files.ts'
import type { AppResponse } from './api.ts'
import { createAppRoutes, type RouteSources } from './service/app-routes.ts'
import { checkApplications } from './service/application-health.ts'
import { createApplications } from './service/applications.ts'
import { applicationRoute, appRoutes } from './service/applications-api.ts'
import { createCallerCheck } from './service/callers.ts'
import { commandRoute } from './service/command-route.ts'
import type { Engine } from './service/engine.ts'
import { engineOf } from './service/engine-choice.ts'
import { ExitHistory } from './service/exit-history.ts'
import { createInstanceStates } from './service/instance-states.ts'
import { type AppOriginOptions, createAppOrigin } from './service/io/app-origin.ts'
import { acceptApplicationStreams, connectToApplication } from './service/io/application-channel.ts'
import { connectApplications, type Links } from './service/io/links.ts'
import { grantedTerms, outsideOf } from './service/io/outside.ts'
import { createOfferPublication, removeOffer, termsOf, withdrawOffer } from './service/io/publish-offer.ts'
import type { Runner, RunnerOptions } from './service/io/run-applications.ts'
import { lastWords } from './service/io/run-tool.ts'
import { sessionRoutes } from './service/io/sessions.ts'
import { shareApplications } from './service/io/worker-applications.ts'
import { machinesRoute } from './service/machines-route.ts'
import { startMeasuring } from './service/measure-machines.ts'
import { openServiceOrders, type ServiceOrders } from './service/owner-orders.ts'
import { openStandbyMachines } from './service/standby-machines.ts'

const noHosting = 'this machine runs no applications'
const engineRetryMs = 60_000
const obstacleCheckMs = 1000

export function open(host: Host, { opened, checks }: EdgeParts): Promise<Service> {
  const { acceptClient = socket => void socket.destroy(), decryptRuleFile } = combineServices(opened)
  return openHosting(host, acceptClient, checks, decryptRuleFile)
}

/** `acceptCacheClient` serves a Redis client of an application. */
export async function openHosting(
  host: Host,
  acceptCacheClient: Links['acceptCacheClient'],
  checks?: HealthChecks,
  decrypt?: Service['decryptRuleFile'],
): Promise<Service> {
  const { settings, log, sites, peers } = host
  // Podman and the other tools run in other working folders.
  const folder = resolve(host.folder, 'hosting')
  const files = siteFiles(sites.getBlock)
  const checkCaller = createCallerCheck(sites, files, () => host.siteRules, decrypt)
  const findPublished = createApplications(sites, files, host.isPrivateNetwork)
  const { find, invite } = await openStandbyMachines(host, findPublished)
  const orders = await openServiceOrders(host, find)
  let runner: Runner | undefined
  let why: string = noHosting
  const terms = grantedTerms(host)
  const answer = (name: string): AppResponse =>
    runner === undefined ? { state: 'refused', root: '', why } : { ...runner.answer(name), terms }
  const requireRunner = (): Runner => {
    if (runner === undefined) throw new Fault('app/failed', why)
    return runner
  }
  const states = createInstanceStates(host, answer)
  const socketOf = (name: string): string | undefined => runner?.socketOf(name)
  const links: Links = {
    acceptCacheClient,
    connect: (from, to) => connectApplications(host, { checkCaller, find, states, socketOf }, from, to),
  }
  const onListed: RunnerOptions['onListed'] = deployment =>
    void invite(deployment, states).catch(err =>
      log.error({ err }, 'adding standby machines failed because of a bug'),
    )
  const leases = createEpoch()
  const own = { find, folder, states, orders: orders.of, onListed, onStopping: () => revokeLeases(leases) }
  let engine: Engine | undefined
  let retryAt = Number.NEGATIVE_INFINITY
  const tryEngine = async (): Promise<void> => {
    if (engine !== undefined || host.clock.now() < retryAt) return
    const obstacle = obstacleOf(host, orders)
    if (obstacle !== undefined) {
      why = `${noHosting}: ${obstacle}`
      return
    }
    retryAt = host.clock.now() + engineRetryMs
    try {
      engine = await openEngine(host, folder, links)
      runner = await offerMachine(host, { ...own, engine })
    } catch (error) {
      if (!isFault(error)) throw error
      const before = why
      why = `${noHosting}: ${lastWords(error.message)}`
      if (why === before) return
      log.warn({ what: error.message, hint: error.hint }, noHosting)
      withdrawOffer(peers, folder).catch(err =>
        log.warn({ err }, 'the offer of this machine could not be withdrawn'),
      )
    }
  }
  if (settings['hosting.run'] === 'on') {
    await tryEngine()
    if (engine === undefined) host.every(obstacleCheckMs, 'opening the container engine', tryEngine)
  } else
    void removeOffer(peers, folder).catch(err =>
      log.warn({ err }, 'the containers and images of applications could not be deleted'),
    )
  // No edge of an open network reads the descriptions of all applications.
  if (checks && host.isPrivateNetwork) checkApplications(host, checks, find, answer)
  const measured = startMeasuring(host)
  acceptApplicationStreams(host, () => runner)
  return {
    routes: {
      ...machinesRoute(host, measured, peer => engineOf(states, peer)),
      ...orders.routes,
      ...appRoutes(answer),
      ...applicationRoute(peers, find, states),
      ...sessionRoutes(host, (name, task) => requireRunner().prepareSession(name, task)),
      ...commandRoute({
        self: peers.self,
        publishers: host.publishers,
        execute: async (name, service, command) => requireRunner().execute(name, service, command),
      }),
    },
    application: originsOf(host, { peers, checkCaller, find, states, socketOf }, leases, () => runner),
  }
}

/** Returns why the engine must stay closed. Opening it would also prune a cluster that the original still uses. */
function obstacleOf(host: Host, orders: ServiceOrders): string | undefined {
  if (host.mayBeTestRestore()) return 'it is a test restore until it replaces its original'
  if (!orders.isIntact()) return 'the list of stopped services is damaged; see `inxt edge repair`'
  return undefined
}

function originsOf(
  host: Host,
  sources: RouteSources,
  leases: Epoch,
  runner: () => Runner | undefined,
): Service['application'] & {} {
  const { settings, usage, sites, peers } = host
  sites.onChange(() => revokeLeases(leases))
  peers.onChange(() => revokeLeases(leases))
  const options: AppOriginOptions = {
    settings,
    ...createAppRoutes(sources),
    connect: (peer, target) => connectToApplication(host, peer, target, settings['origin.connectMs']),
    onDown: sources.states.failed,
    onRequests(site, machine, amount) {
      usage.add({ service: 'hosting', site, unit: 'requests', amount })
      if (machine === peers.self) runner()?.visited(site, machine, amount)
    },
  }
  const open: OpenApplication = rule => createAppOrigin(rule, options)
  return Object.assign(open, { share: (group: ThreadGroup) => shareApplications(group, leases, options) })
}

/** Faults of the engine. */
async function offerMachine(host: Host, own: Omit<RunnerOptions, 'onFree' | 'exits'>): Promise<Runner> {
  const { settings, log, peers } = host
  // Most edges never need this code.
  const { Runner } = await import('./service/io/run-applications.ts')
  const publish = createOfferPublication(peers, own.folder)
  const warn = (err: unknown): void => log.warn({ err }, 'the offer of this machine could not be published')
  const onFree: RunnerOptions['onFree'] = free =>
    void publish({
      ...termsOf(settings),
      ...free,
      ...(own.engine.volumes === undefined && { diskBytes: 0 }),
    }).catch(warn)
  const runner = await Runner.open(host, { ...own, onFree, exits: await ExitHistory.open(host) })
  onFree(runner.free())
  return runner
}

/** Faults: tool/missing, config/invalid, app/failed. */
async function openEngine(host: Host, folder: string, links: Links): Promise<Engine> {
  if (host.settings['hosting.engine'] === 'kubernetes')
    return (await import('./service/io/cluster-engine.ts')).ClusterEngine.open(host, folder)
  const { PodmanEngine } = await import('./service/io/podman-engine.ts')
  return PodmanEngine.open(host, folder, outsideOf(host, links))
}
