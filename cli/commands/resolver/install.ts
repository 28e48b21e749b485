// `inxt resolver install` and `uninstall`: make the system use the local resolver, and undo it.

import { existsSync, realpathSync } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { type ListenAddress, listenAddressText } from '../../../base/io/listen.ts'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { retry } from '../../../base/io/poll.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { createTerminal } from '../../terminal.ts'
import { desktopSystem, installOnDesktop, uninstallOnDesktop } from './desktop-dns.ts'
import { servicePaths } from './installed-paths.ts'
import { hasInstalledService, removeService, requireRoot } from './linux-service.ts'
import { reloadSystemDns } from './switch-dns.ts'
import { installDns, isDnsInstalled, type SystemChange, uninstallDns } from './system-dns.ts'
import { resolverUnit } from './systemd-unit.ts'

export interface InstallOptions {
  /** Address of the resolver. */
  readonly server?: string
  /** Folder of the system whose files are changed. */
  readonly root: string
  readonly service: boolean
  readonly household: boolean
  readonly passphraseFile?: string
}

const usualServer = '127.0.0.1:5300'

/** Timeout for the service's first start. */
const serviceStartMs = 30_000

export async function resolverInstall(options: InstallOptions): Promise<void> {
  const { server, root, household, passphraseFile } = options
  const service = options.service || household
  const desktop = desktopSystem(root)
  if (passphraseFile !== undefined && !household)
    throw new Fault('input/invalid', '--passphrase-file needs --household')
  if (household && desktop !== undefined) {
    throw new Fault('input/invalid', '--household is for Linux.', {
      hint: 'Use --service, and then set listen and allow in the configuration file.',
    })
  }
  if (service && desktop === undefined) {
    if (server !== undefined || root !== '/')
      throw new Fault('input/invalid', 'On Linux, the service takes neither --server nor --root.')
    return (await import('./install-service.ts')).installService(household, passphraseFile)
  }
  const address = parseListenAddress(
    '--server',
    server ?? (service ? '127.0.0.1' : await runningServer()),
    53,
  )
  const done = `the system uses ${listenAddressText(address)}`
  if (desktop !== undefined) {
    const isAnswering = () => requireAnswer(address, service ? serviceStartMs : 0)
    for (const line of [...(await installOnDesktop(desktop, address, service, isAnswering)), done])
      createTerminal().line(`  ${line}`)
    return
  }
  if (root === '/') await requireAnswer(address, 0)
  await report(await installDns(root, address), root, done)
}

/** Without an answering server, the machine would lose its DNS. */
async function requireAnswer(address: ListenAddress, waitMs: number): Promise<void> {
  const query = { server: address.address, port: address.port, name: 'localhost', type: types.A }
  const ask = () => queryDns({ ...query, timeoutMs: 2000 })
  await retry({ withinMs: waitMs, pauseMs: 500 }, ask, () => true).catch(cause => {
    const what = `No resolver answers at ${listenAddressText(address)}, so nothing was changed.`
    throw new Fault('net/unreachable', what, {
      hint: 'Start it first with `inxt resolver`, or add --service.',
      cause,
    })
  })
}

/** The address of the running resolver that most systems can use, as its page says. */
async function runningServer(): Promise<string> {
  const page = { address: '127.0.0.1', httpPort: 5380 }
  const { addresses } = await callEdge(page, resolverApi.status).catch(() => ({ addresses: [] }))
  return addresses.find(address => /^[\d.]+:53$/.test(address)) ?? addresses[0] ?? usualServer
}

export async function resolverUninstall({ root, force }: { root: string; force: boolean }): Promise<void> {
  const desktop = desktopSystem(root)
  const terminal = createTerminal()
  const done = 'the system uses its former DNS servers'
  if (desktop !== undefined) {
    for (const line of [...(await uninstallOnDesktop(desktop, force)), done]) terminal.line(`  ${line}`)
    return
  }
  const hasService = root === '/' && (await hasInstalledService())
  if (hasService) requireRoot()
  // Restores the system's DNS settings before the resolver stops.
  if (!hasService || (await isDnsInstalled(root))) await report(await uninstallDns(root, force), root, done)
  if (!hasService) return
  await removeService()
  const { configuration, state, cache } = servicePaths
  const folders = new Set([state, cache].filter(existsSync).flatMap(link => [link, realpathSync(link)]))
  terminal.line(
    `  the service ${resolverUnit} is removed; if your router names this machine for DNS, change that now`,
  )
  terminal.line(`  kept: the settings and the password in ${configuration}`)
  terminal.line(`  kept: the query log and the lists in ${cache}`)
  terminal.line(`  to delete them: sudo rm -r ${[...folders].join(' ')}`)
}

/** Makes the system read the changed files. */
async function report(change: SystemChange, root: string, done: string): Promise<void> {
  const terminal = createTerminal()
  terminal.line(`  ${change.manager}: ${change.files.map(file => `/${file}`).join(', ')}`)
  if (root === '/') await reloadSystemDns(change)
  else for (const command of change.commands) terminal.line(`  then run: ${command.join(' ')}`)
  terminal.line(`  ${done}`)
}
