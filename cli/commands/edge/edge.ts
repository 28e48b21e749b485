// `inxt edge`: runs one edge as a process.

import { flushCompileCache } from 'node:module'
import { isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { lockEdgeFolder } from '../../../base/io/folder-lock.ts'
import { openLog } from '../../../base/io/log.ts'
import { fixOwnEdge } from '../../../base/io/own-edge.ts'
import { type EdgeOptions, edgeSettings } from '../../../client/server/edge-settings.ts'
import { logRenamed } from '../../../config/io/read-settings.ts'
import { type Edge, handoverMsMax, startEdge } from '../../../daemon/edge.ts'
import { limitHeapGrowth, prepareHeap } from '../../../daemon/io/heap-growth.ts'
import { duplicateMs, onReloadSignal, shutdownSignal } from '../../../daemon/io/shutdown-signal.ts'
import { notifySystemd } from '../../../daemon/io/systemd.ts'
import { checkFilesOf } from '../../../daemon/setting-files/setting-files.ts'
import { dashboardOfEdge } from '../../../dashboard/server/edge-dashboard.ts'
import { backgroundMs } from '../../../services/functions/process-supervisor.ts'
import type { IpcMessage } from '../../devnet/ipc-message.ts'
import { printWarning } from '../../terminal.ts'
import { beginUpgrade, deleteOldSavedData, noteRelease, type Upgrade } from '../upgrade/first-start.ts'
import { checkSuffix } from './check-suffix.ts'

/** Time for closing files and connections after the delay and the drain that the settings state. */
const closeMs = 10_000

/** What the set-up has done and needs, when it runs the edge in its own process. */
interface AfterSetup {
  readonly upgrade: Upgrade | undefined
  onReady(): void
}

export async function edge(options: EdgeOptions, setup?: AfterSetup): Promise<void> {
  prepareHeap()
  const { data, settings, renamed } = await edgeSettings(options)
  fixOwnEdge()
  await checkFilesOf('log.file', settings)
  const logging = openLog({
    name: settings['edge.address'],
    level: settings['log.level'],
    file: settings['log.file'],
  })
  const { log } = logging
  logRenamed(renamed, log)
  const stopped = shutdownSignal()
  try {
    // A devnet has no earlier release to go back to.
    const beginsUpgrade = setup === undefined && options.preset !== 'devnet'
    const upgrade = beginsUpgrade ? await beginUpgrade(data, log) : setup?.upgrade
    const unlock = await lockEdgeFolder(data)
    let started: Edge | undefined
    onReloadSignal(() => void reload(options, started, logging))
    const node = await startEdge({
      settings,
      folder: data,
      log,
      checkSuffix,
      dashboard: dashboardOfEdge({ ...options, data }, settings, async server =>
        (await import('./check-server.ts')).checkServer(server),
      ),
      test: upgrade && (status => upgrade.test(settings, status)),
    }).catch(async error => {
      await unlock()
      if (upgrade && !isFault(error, 'edge/not-upgraded'))
        printWarning(`the first start after the upgrade has failed. To go back: ${upgrade.wayBack}`)
      throw error
    })
    started = node
    await noteRelease(data)
    setup?.onReady()
    log.info({ peer: node.peer, data }, 'edge serves')
    notifyParent({ ready: true })
    notifySystemd('ready')
    await deleteOldSavedData(data, log).catch(err => log.warn({ err }, 'the old saved data is not deleted'))
    // Otherwise the cache is written at the exit, which an edge that is killed never reaches.
    flushCompileCache()
    limitHeapGrowth()
    const why = await stopped
    notifySystemd('stopping')
    const leaveMs = node.settings['edge.shutdownDelayMs']
    const withinMs = handoverMsMax + leaveMs + node.settings['http.drainMs'] + backgroundMs + closeMs
    log.info({ why, leaveMs, withinMs }, 'the edge is shutting down; another signal skips the delay')
    realClock.after(withinMs, () => {
      log.error('the edge did not shut down in time; exiting now')
      process.exit(1)
    })
    const immediate = new AbortController()
    realClock.after(duplicateMs, () => shutdownSignal().then(() => immediate.abort()))
    await noteRelease(data, node.status().sandbox)
    await node.stop(immediate.signal)
    await unlock()
    log.info('edge stopped')
  } catch (error) {
    if (isFault(error)) notifyParent({ fault: { code: error.code, what: error.message, hint: error.hint } })
    throw error
  }
  process.exit(0)
}

/** Handles SIGHUP. Invalid settings are logged and not applied. While the edge starts, only the log is reopened. */
async function reload(
  options: EdgeOptions,
  edge: Edge | undefined,
  { log, reopen }: ReturnType<typeof openLog>,
): Promise<void> {
  try {
    reopen(edge?.settings['log.file'])
    if (edge === undefined) return
    const { settings, renamed } = await edgeSettings(options)
    await checkFilesOf('log.file', settings)
    if (settings['log.file'] !== edge.settings['log.file']) reopen(settings['log.file'])
    logRenamed(renamed, log)
    const { applied, needRestart } = edge.reload(settings)
    log.info({ applied, needRestart }, 'SIGHUP: reopening the log, reloading certificates and settings')
  } catch (error) {
    log.error(
      { what: error instanceof Error ? error.message : error },
      'SIGHUP: the settings were not changed',
    )
  }
}

function notifyParent(message: IpcMessage): void {
  if (process.connected) process.send?.(message)
}
