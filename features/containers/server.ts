// The part of containers in the set-up and care of a server. cli/commands/edge/server-part.ts describes the functions.

import { resolve } from 'node:path'
import { sizeText } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { measureMachine } from '../../base/io/measure-machine.ts'
import type { ReportedOffer, ServerPart, Setup, UpgradeCheck } from '../../cli/commands/edge/server-part.ts'
import { printWarning } from '../../cli/terminal.ts'
import type { Settings } from '../../config/all-settings.ts'
import { ownEndpoint } from '../../config/listen-addresses.ts'
import { serviceFolder } from '../../services/io/hosting-places.ts'
import { hostingApi } from './api.ts'
import { devnetHostingHint } from './client/devnet-hosting-hint.ts'
import { checkHosting, requireRecentPodman } from './commands/server/check-hosting.ts'
import {
  awaitApplications,
  runningApplications,
  unhealthyApplications,
} from './commands/server/compare-applications.ts'
import { awaitOffer, refusalOf, usualOffer, volumesHint } from './commands/server/hosting-offer.ts'
import {
  installHostingPackages,
  installHostingService,
  removeHostingService,
  settleRestored,
  usesPodman,
} from './commands/server/hosting-service.ts'
import { containerProblem } from './service/privileged/container-podman.ts'
import { tryRuntime } from './service/privileged/open-runtime.ts'
import { requireVolumeTools } from './service/privileged/volume-backup.ts'

export const defaults: Required<ServerPart>['defaults'] = async ({ hosting, foreground }, data) =>
  hosting ? usualOffer(await measureMachine(foreground ? data : serviceFolder)) : {}

/** Without --hosting, a missing package must not keep the edge from starting. */
export async function install({ settings, terminal, hosting, start, isService }: Setup): Promise<boolean> {
  if (!usesPodman(settings) || !start) return false
  if (!hosting) return isService && (await tryPackages())
  return terminal.step('Podman and btrfs are installed', async () => {
    const hasInstalled = await installHostingPackages()
    await requireRecentPodman()
    return hasInstalled
  })
}

function tryPackages(): Promise<boolean> {
  return installHostingPackages().catch(({ message }: Fault) => {
    printWarning(message)
    return false
  })
}

export async function beforeStart({ paths, settings, hosting }: Setup): Promise<boolean> {
  const hasNewRuntime = usesPodman(settings) && (await installHostingService(paths, hosting))
  // The edge would try its engine again only after a minute.
  const hasRefused = hosting && (await refusalOf(settings).catch(withoutFault)) !== undefined
  return hasNewRuntime || hasRefused
}

export function confirmOffer({ paths, settings, terminal }: Setup): Promise<ReportedOffer> {
  return terminal.step('this machine accepts applications', async () => {
    const offer = await awaitOffer(settings)
    if (usesPodman(settings)) await tryRuntime(resolve(paths.data, 'hosting'))
    const warning =
      offer.diskBytes === 0 ? `this machine refuses applications with volumes. ${volumesHint}` : undefined
    return { json: offer, text: offerText(settings), warning }
  })
}

function offerText(settings: Settings): string {
  const memory = sizeText(settings['hosting.memoryBytesMax'])
  const volumes = sizeText(settings['hosting.volumeBytesMax'])
  const all = `${settings['hosting.processors']} CPU and ${memory} of memory`
  return `Applications may use ${all} together, and each ${volumes} for its volumes.`
}

export async function afterStart({ paths, settings }: Setup): Promise<void> {
  if (!usesPodman(settings)) await removeHostingService(paths.data)
}

export async function prepareVolumes(isService: boolean): Promise<void> {
  if (isService) await installHostingPackages()
  await requireVolumeTools()
}

export const afterRestore: Required<ServerPart>['afterRestore'] = async (paths, settings) => {
  if (usesPodman(settings)) {
    await tryPackages()
    await installHostingService(paths, false)
  }
  await settleRestored(paths)
}

export const remove = removeHostingService

export const checks: Required<ServerPart>['checks'] = async (settings, data, status) => [
  await checkHosting(settings, resolve(data, 'hosting'), status !== undefined),
]

const readerAt = (settings: Settings) => (name: string) =>
  callEdge(ownEndpoint(settings), hostingApi.application, { params: { name } })

export async function beforeUpgrade(settings: Settings, data: string): Promise<UpgradeCheck[]> {
  const applications = await runningApplications(data, readerAt(settings))
  const run = async (version: string): Promise<void> => {
    const failed = await awaitApplications(applications, readerAt(settings))
    if (failed.length === 0) return
    throw new Fault('app/failed', `these applications no longer run as before: ${failed.join(', ')}`, {
      meaning: `inxt ${version} stays installed, and the edge is healthy.`,
      hint: 'Run `inxt app status NAME` before you upgrade another server, or see "Go back" in docs/installation.md.',
    })
  }
  return applications.length > 0 ? [{ title: 'the applications run as before', run }] : []
}

/** Only warns, because a lasting failure would let the owner of an application break every run of apt. */
export async function whenUpToDate(settings: Settings, data: string): Promise<void> {
  for (const name of await unhealthyApplications(data, readerAt(settings)))
    printWarning(`the application ${name} is not healthy. Run \`inxt app status ${name}\``)
}

export async function devnetSettings(note: (text: string) => void): Promise<object> {
  const problem = await containerProblem()
  if (problem !== undefined) note(`no applications: ${problem}. ${devnetHostingHint}`)
  return { hosting: { run: problem === undefined ? 'on' : 'off' } }
}
