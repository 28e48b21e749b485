// The composition root: starts the parts of an edge in the order of their dependencies, and stops them in reverse.
// `startParts` lists the steps, and each step has a file in daemon/start/. daemon/services.ts lists the services.
//
//   chain, overlay ─► network ─► content ─► payments, discovery ─► domains, zones, certificates ─► other services
//                                                                                               ─► HTTP, DNS
//
// Listeners open when the names are known: before that, the edge would answer that they do not exist. The edge is
// registered on chain when its listeners are open. Other edges then give it the zones, and then DNS names it.

import { resolve } from 'node:path'
import type { EdgeStatus } from '../base/api/edge.ts'
import { type Fault, isFault, withoutFault } from '../base/fault.ts'
import { removeFromInventory } from '../base/io/file-inventory.ts'
import { ignoreProxy } from '../base/io/https-proxy.ts'
import type { SettingName, Settings } from '../config/all-settings.ts'
import { convertPrivateNetwork } from '../migrations/private-network.ts'
import { identityFile, updateInventory } from '../services/backups/io/deleted-files.ts'
import { watchCopy } from '../services/backups/io/watch-copy.ts'
import { watchDamage } from '../services/backups/io/watch-damage.ts'
import { registerEdge } from '../services/chain/edge-registration.ts'
import { awaitNetworkAfterRestore } from '../services/chain/io/after-restore.ts'
import type { Domains } from '../services/domains/domains.ts'
import { collectMeters, type EdgeContext, type ServiceContext } from '../services/edge-context.ts'
import { watchUnreachedStores } from '../services/monitoring/io/unreached-stores.ts'
import type { CheckSuffix } from '../services/monitoring/io/watch.ts'
import { openProblemHistory } from '../services/notifications/problem-history.ts'
import type { BackupCommand } from '../services/partners/standby.ts'
import { closeInvitationsOfDevices } from '../services/team/device-invitations.ts'
import { openCountries } from '../services/usage/io/country-database.ts'
import { type Dashboard, openAdmin } from './admin/admin.ts'
import type { Lifecycle } from './admin/edge-phase.ts'
import { holdSockets } from './io/held-sockets.ts'
import { type LeavingEdge, leaveDns } from './leave-dns.ts'
import { openNotify } from './notifications/notifications.ts'
import { timeOfCrash } from './overlay/failure-file.ts'
import { type CoreParts, joinNetwork } from './start/join-network.ts'
import { type ContextControl, openContext } from './start/open-context.ts'
import { openEarlyServices } from './start/open-early-services.ts'
import { openListeners } from './start/open-listeners.ts'
import { openNaming } from './start/open-naming.ts'
import { openReports, reportToAdmin } from './start/open-reports.ts'
import { openSiteServices } from './start/open-site-services.ts'
import { startWorkers } from './workers/workers.ts'

export interface Edge {
  readonly peer: string
  /** `reload` changes this object. */
  readonly settings: Settings
  status(): EdgeStatus
  /**
   * Hands the data of services over, leaves the network, serves on for `edge.shutdownDelayMs` or until `hurry`,
   * finishes running requests, and writes its state. The last serving edge skips the delay.
   */
  stop(hurry?: AbortSignal): Promise<void>
  /** Applies the reloadable settings. Returns the names of all that changed. */
  reload(settings: Settings): { applied: SettingName[]; needRestart: SettingName[] }
  /** Reports why the settings file is not applied, or ends that problem. */
  reportSettings(fault: Fault | undefined): void
}

export interface StartOptions extends Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'isProven'> {
  /** Handles the requests for which the admin interface has no route. */
  readonly dashboard?: Dashboard
  readonly checkSuffix?: CheckSuffix
  readonly backUpAtPartner?: BackupCommand
  /** Runs when the edge listens, before it counts as ready. If it throws, the edge stops. */
  readonly test?: ((status: Edge['status']) => Promise<void>) | undefined
}

export const handoverMsMax = 60_000

/** Throws the Faults of every part; nothing is left open then. */
export async function startEdge({ dashboard, checkSuffix, test, ...given }: StartOptions): Promise<Edge> {
  ignoreProxy()
  const { log, isProven = false } = given
  const folder = resolve(given.folder)
  const settings = { ...given.settings }
  const stack = new AsyncDisposableStack()
  try {
    const { context, control } = await openContext({ settings, folder, log, stack, isProven })
    const lifecycle: Lifecycle = {
      phase: 'starting',
      status: undefined,
      traffic: context.trafficMetrics,
      collect: waitMs => collectMeters(context, waitMs),
    }
    await openAdmin(context, lifecycle, dashboard)
    const { peer, status, ...leaving } = await startParts(context, {
      control,
      lifecycle,
      checkSuffix,
      dashboard,
      backUp: given.backUpAtPartner,
    })
    let leaveSockets: ReturnType<typeof holdSockets> | undefined
    const edge: Edge = {
      peer,
      settings,
      status,
      async stop(hurry) {
        lifecycle.phase = 'stopping'
        const signal = AbortSignal.any([AbortSignal.timeout(handoverMsMax), ...(hurry ? [hurry] : [])])
        await control.handOver(signal)
        await leaveDns(leaving, settings['edge.shutdownDelayMs'], hurry)
        leaveSockets?.(!leaving.hasOthers())
        await stack.disposeAsync()
        // Some files are first written when they are closed.
        await updateInventory(folder).catch(withoutFault)
      },
      reload: control.reload,
      reportSettings: fault => control.settingFiles.reportSettings(fault),
    }
    await test?.(edge.status).catch(async error => {
      await edge.stop(AbortSignal.abort())
      throw error
    })
    leaveSockets = holdSockets(settings, log)
    lifecycle.phase = 'serving'
    return edge
  } catch (error) {
    await stack.disposeAsync()
    // The error tells the operator to delete the identity of a copy.
    if (isFault(error, 'state/copied')) removeFromInventory(folder, identityFile)
    throw error
  }
}

interface PartsOptions {
  readonly control: ContextControl
  readonly lifecycle: Lifecycle
  readonly checkSuffix: CheckSuffix | undefined
  readonly dashboard: Dashboard | undefined
  readonly backUp: BackupCommand | undefined
}

async function startParts(
  context: ServiceContext,
  { control, lifecycle, checkSuffix, dashboard, backUp }: PartsOptions,
): Promise<LeavingEdge & Pick<Edge, 'peer' | 'status'>> {
  const workers = startWorkers(context, { kind: 'edge' })
  context.addThreadMeters(workers.meters)

  const countryOfClient = await openCountries(context, context.folder)
  const crashedAt = timeOfCrash(context.folder)
  const core = await joinNetwork(context, countryOfClient, control.bindChain)
  const { chain, overlay, network } = core
  const { problems } = core.health
  control.settingFiles.reportTo(problems)

  const early = await openEarlyServices(context, core)
  const naming = await openNaming(context, core, early, backUp)
  const reports = await openReports(context, { core, early, naming, countryOfClient, checkSuffix })
  reportToAdmin(context, lifecycle, core, reports.status)
  const notify = chain.builtIn && (await openNotify(context, core))
  const history = chain.builtIn && (await openProblemHistory(early.host, overlay.hearsNobody))
  const sites = await openSiteServices(context, { core, early, naming, countryOfClient })
  if (early.host.isPrivateNetwork) core.content.referenceHolders.allAdded()

  if (chain.builtIn) await awaitNetworkAfterRestore(context, () => hasCaughtUp(core, naming.domains))
  watchCopy(context, core)
  await early.siteRules.start()
  watchDamage(context, problems)

  naming.domainZones.beginSync()
  core.health.watchZones(
    () => naming.domainZones.syncStatus().isRunning || naming.certificates?.isCopying?.() === true,
  )
  core.health.watchData(watchUnreachedStores(context, overlay, sites.services.storeReplicas!))
  await openListeners(context, { core, early, naming, reports, sites, workers, dashboard, notify, history })
  naming.domainZones.protocols.startNotifying()
  await registerEdge(context, chain, overlay, problems)
  chain.builtIn?.watch(problems, () => network.members())
  context.beforeLeaving(async signal => chain.builtIn?.handOver(signal))
  convertPrivateNetwork(context, chain)
  closeInvitationsOfDevices(context, chain)
  reports.watch.start(() => notify?.toldSubjects('delegation') ?? [])
  notify?.start()
  history?.start(problems, core.targets, crashedAt)

  const { peer } = overlay
  const leave = (): void => {
    history?.noteStop()
    overlay.leave()
  }
  const hasOthers = (): boolean => network.liveEdges().some(edge => edge.peer !== peer)
  return { peer, status: reports.status, leave, onChange: network.onChange, hasOthers }
}

/** Whether a restored edge can serve: it has the newest block, a peer for secrets and files, and checked domains. */
async function hasCaughtUp(
  { chain, network, access }: Pick<CoreParts, 'chain' | 'network' | 'access'>,
  domains: Pick<Domains, 'statusOf'>,
): Promise<boolean> {
  if (await chain.builtIn?.isOnlyEdge()) return true
  const height = await chain.builtIn?.heightOfNetwork()
  if (height === undefined || Math.min(chain.teamHeight(), access.height) < height) return false
  const isDecided = ({ name }: { readonly name: string }): boolean => {
    const status = domains.statusOf(name)
    return status === undefined || (status.confirmed ?? status.resultKind) !== undefined
  }
  const hasOthers = network.liveEdges().some(({ peer }) => peer !== network.overlay.peer)
  return hasOthers && chain.follower.registry.claims().every(isDecided)
}
