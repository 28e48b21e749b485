// `inxt edge`: runs one edge as a process.

import { readdir } from 'node:fs/promises'
import { flushCompileCache } from 'node:module'
import { join, resolve } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { lockEdgeFolder } from '../../../base/io/folder-lock.ts'
import { alignPauses } from '../../../base/io/interval.ts'
import { LastSettings, type StartAttempt } from '../../../base/io/last-settings.ts'
import { openLog } from '../../../base/io/log.ts'
import { fixOwnEdge } from '../../../base/io/own-edge.ts'
import { onReloadSignal, shutdownSignal } from '../../../base/io/shutdown-signal.ts'
import { type EdgeOptions, edgeSettings } from '../../../client/server/edge-settings.ts'
import { backgroundMs } from '../../../config/function-settings.ts'
import { withKeptDefaults } from '../../../config/io/kept-defaults.ts'
import { logWarnings, refuseRepeated } from '../../../config/io/read-settings.ts'
import { handoverMsMax, startEdge } from '../../../daemon/edge.ts'
import { limitHeapGrowth, prepareHeap } from '../../../daemon/io/heap-growth.ts'
import { receiveSockets } from '../../../daemon/io/held-sockets.ts'
import { feedWatchdog, notifySystemd } from '../../../daemon/io/systemd.ts'
import { checkFilesOf, findFaultyFiles } from '../../../daemon/setting-files/setting-files.ts'
import { dashboardOfEdge } from '../../../dashboard/server/edge-dashboard.ts'
import { convertFolder } from '../../../migrations/convert-folder.ts'
import type { IpcMessage } from '../../devnet/ipc-message.ts'
import { printWarning } from '../../terminal.ts'
import { beginUpgrade, deleteOldSavedData, noteRelease, type Upgrade } from '../upgrade/first-start.ts'
import { checkSuffix } from './check-suffix.ts'
import { writeConverted } from './settings-file.ts'

/** Time for closing files and connections after the delay and the drain that the settings state. */
const closeMs = 10_000
/** The first visitors need the main thread, and new threads, which `limitHeapGrowth` would both hold up. */
const firstVisitorsMs = 3000

/** What the set-up has done and needs, when it runs the edge in its own process. */
interface AfterSetup {
  readonly upgrade: Upgrade | undefined
  onReady(): void
}

export async function edge(options: EdgeOptions, setup?: AfterSetup): Promise<void> {
  prepareHeap()
  alignPauses()
  const closeUnusedSockets = receiveSockets()
  const stopped = shutdownSignal()
  const { config, data: folder } = options
  const last = config && folder ? new LastSettings(config, join(folder, 'last-settings.json')) : undefined
  let running: Running | undefined
  let isReloadDue = false
  const inTurn = createKeyedMutex()
  const onReload = (): void => {
    isReloadDue = running === undefined
    if (!isReloadDue) void inTurn('', () => reload(options, running!, last))
  }
  onReloadSignal(onReload)
  try {
    running = await (last?.start(
      attempt => start({ ...options, config: attempt.source }, setup, attempt),
      ({ code }) => code.startsWith('config/'),
    ) ?? start(options, setup))
    closeUnusedSockets()
    fixOwnEdge()
    if (isReloadDue) onReload()
    const { node, data, log, unlock } = running
    await noteRelease(data)
    setup?.onReady()
    log.info({ peer: node.peer, data }, 'edge serves')
    notifyParent({ ready: true })
    notifySystemd('ready')
    feedWatchdog()
    await deleteOldSavedData(data, log).catch(err => log.warn({ err }, 'the old saved data is not deleted'))
    // Otherwise the cache is written at the exit, which an edge that is killed never reaches.
    flushCompileCache()
    realClock.after(firstVisitorsMs, limitHeapGrowth)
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
    // `timeout` signals this process and also its group. Signals that arrive together count as one.
    realClock.after(0, () => shutdownSignal().then(() => immediate.abort()))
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

type Running = Awaited<ReturnType<typeof start>>

async function start(options: EdgeOptions, setup: AfterSetup | undefined, attempt?: StartAttempt) {
  const { fault, isProven = false } = attempt ?? {}
  // An edge that has run before must start again.
  const isNew = setup === undefined && (await readdir(options.data ?? '').catch(() => [])).length === 0
  const given = await edgeSettings({ ...options, mayBeOld: !isNew })
  const { data, repeated, converted } = given
  let { settings } = given
  if (isNew) refuseRepeated(repeated, options.config)
  await checkFilesOf('log.file', settings)
  const { log, reopen } = openLog({
    name: settings['edge.address'],
    level: settings['log.level'],
    file: settings['log.file'],
  })
  logWarnings(given, log)
  if (fault) log.error({ what: fault.message }, 'the edge starts with the last settings that worked')
  // A devnet has no earlier release to go back to.
  const beginsUpgrade = setup === undefined && options.preset !== 'devnet'
  const upgrade = beginsUpgrade ? await beginUpgrade(data, log) : setup?.upgrade
  const unlock = await lockEdgeFolder(data)
  try {
    await convertFolder({ folder: resolve(data), settings, names: given.names, log })
    settings = await withKeptDefaults(given, data)
    // After a fault, `options.config` is the copy of the last settings.
    if (converted && !fault) await writeConverted(options.config!, converted, log)
    const node = await startEdge({
      settings,
      folder: data,
      log,
      isProven,
      checkSuffix,
      backUpAtPartner: {
        config: options.config,
        run: async (id, signal) =>
          (await import('../backups/backup-at-partner.ts')).runBackupProcess(
            { ...options, data },
            id,
            signal,
          ),
      },
      dashboard: dashboardOfEdge({ ...options, data }, settings, async server =>
        (await import('./check-server.ts')).checkServer(server),
      ),
      test: upgrade && (status => upgrade.test(settings, status)),
    })
    node.reportSettings(fault)
    return { node, data, log, reopen, unlock, fault, repeated }
  } catch (error) {
    await unlock()
    if (upgrade && !isFault(error, 'edge/not-upgraded'))
      printWarning(`the first start after the upgrade has failed. To go back: ${upgrade.wayBack}`)
    throw error
  }
}

/** Handles SIGHUP. Invalid settings are reported and not applied. */
async function reload(
  options: EdgeOptions,
  { node: edge, log, reopen, fault, repeated }: Running,
  last: LastSettings | undefined,
): Promise<void> {
  try {
    reopen(edge.settings['log.file'])
    const text = await last?.read()
    const given = await edgeSettings(options)
    const { settings } = given
    refuseRepeated(
      given.repeated.filter(key => !repeated.some(({ what }) => what === key.what)),
      options.config,
    )
    await checkFilesOf('log.file', settings)
    if (settings['log.file'] !== edge.settings['log.file']) reopen(settings['log.file'])
    logWarnings(given, log)
    const { applied, needRestart } = edge.reload(settings)
    // Only a start proves the settings that need one.
    if (needRestart.length === 0 && !(await findFaultyFiles(settings)).some(file => file.preventsStart))
      await last?.keep(text, log)
    if (needRestart.length === 0 || fault === undefined) edge.reportSettings(undefined)
    log.info({ applied, needRestart }, 'SIGHUP: reopening the log, reloading certificates and settings')
  } catch (error) {
    if (isFault(error)) edge.reportSettings(error)
    log.error(
      { what: error instanceof Error ? error.message : error },
      'SIGHUP: the settings were not changed',
    )
  }
}

function notifyParent(message: IpcMessage): void {
  if (process.connected) process.send?.(message)
}
