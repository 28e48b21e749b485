// The first step of a start: prepares the data folder, and builds the context that all other parts receive.

import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { realClock } from '../../base/io/clock.ts'
import { openClockFile } from '../../base/io/clock-file.ts'
import { makeFolder } from '../../base/io/file.ts'
import type { ThreadMeters } from '../../base/io/threads/thread-meter.ts'
import { LimitMonitor } from '../../base/limits/limit-monitor.ts'
import { createMeter } from '../../base/meter.ts'
import type { SettingName, Settings } from '../../config/all-settings.ts'
import { changedSettings, isReloadable, reloadSettings } from '../../config/reloadable-settings.ts'
import { identityFile } from '../../services/backups/io/deleted-files.ts'
import { openDamagedFiles } from '../../services/backups/io/watch-damage.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { EdgeContext, ServiceContext } from '../../services/edge-context.ts'
import { openUsageStore, queriesFile, trafficDetailsFile } from '../../services/usage/io/usage-store.ts'
import { TrafficMetrics } from '../../services/usage/traffic-metrics.ts'
import { SettingFiles } from '../setting-files/setting-files.ts'

/** The side of the context that only the composition root uses. */
export interface ContextControl {
  readonly settingFiles: SettingFiles
  /** Late-bound, because damage can be found before the chain is read. Until the call, no other edge is known. */
  readonly bindChain: (chain: ChainPart) => void
  /** Applies the reloadable settings, and calls the subscribers of `onReload`. */
  readonly reload: (settings: Settings) => { applied: SettingName[]; needRestart: SettingName[] }
  /** Runs the actions of `beforeLeaving`. Never rejects. */
  readonly handOver: (signal: AbortSignal) => Promise<unknown>
}

export async function openContext(
  given: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack' | 'isProven'>,
): Promise<{ readonly context: ServiceContext; readonly control: ContextControl }> {
  const { settings, folder, log, stack } = given
  await makeFolder(folder)
  const identity = await stat(join(folder, identityFile)).catch(() => undefined)
  stack.use(await openClockFile(folder, log, identity?.mtime.getTime()))
  const meter = createMeter()
  let boundChain: ChainPart | undefined
  const hasPeers = (): boolean => boundChain !== undefined && boundChain.follower.registry.edges().length > 1
  const damage = await openDamagedFiles(given, hasPeers)
  const settingFiles = await SettingFiles.open(given)
  const usage = await openUsageStore({ folder, log, meter, damage })
  stack.defer(() => usage.close())
  const trafficDetails = await openUsageStore({ folder, log, ...trafficDetailsFile, meter, damage })
  stack.defer(() => trafficDetails.close())
  const queries = await openUsageStore({ folder, log, ...queriesFile, meter, damage })
  stack.defer(() => queries.close())

  const reloadActions: (() => void)[] = []
  const handovers: ((signal: AbortSignal) => Promise<void>)[] = []
  const threadMeters: ThreadMeters[] = []
  const context: ServiceContext = {
    ...given,
    limits: new LimitMonitor(realClock.now),
    damage,
    meter,
    usage,
    trafficDetails,
    trafficMetrics: new TrafficMetrics(),
    queries,
    threadMeters,
    addThreadMeters: meters => void threadMeters.push(meters),
    reportDenyCopies: lists => settingFiles.reportDenyCopies(lists),
    onReload: apply => void reloadActions.push(apply),
    beforeLeaving: action => void handovers.push(action),
  }
  const control: ContextControl = {
    settingFiles,
    bindChain(chain) {
      boundChain = chain
    },
    reload(next) {
      const changed = changedSettings(settings, next)
      void settingFiles.reload(next)
      reloadSettings(settings, next, () => {
        log.level = settings['log.level']
        for (const apply of reloadActions) apply()
      })
      return {
        applied: changed.filter(isReloadable),
        needRestart: changed.filter(name => !isReloadable(name)),
      }
    },
    handOver: signal => Promise.allSettled(handovers.map(action => action(signal))),
  }
  return { context, control }
}
