// `inxt edge init`: prepares a machine to run an edge. It asks for what is missing, writes the settings, creates the
// wallet of the edge, and checks everything. Unlike `inxt edge join`, it installs and starts nothing.
//
//   <folder>/edge.json       settings, for `inxt edge --config`; --config names another file
//   <folder>/contracts.json  addresses of the contracts
//
// A second run keeps what is there, and changes only the settings that are given.

import { existsSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { lockOwner } from '../../../base/io/folder-lock.ts'
import { keepLastKey, parseJsonText } from '../../../base/text/json-with-comments.ts'
import { findNetwork, type NetworkOptions } from '../../../client/io/find-network.ts'
import { readSource } from '../../../client/io/network-list.ts'
import { addressesOf, type Network, withOwnRpc } from '../../../client/network/network-profile.ts'
import type { SettingName, Settings } from '../../../config/all-settings.ts'
import { valueSpans, withSettings } from '../../../config/edit-settings.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { sharingSettings } from '../../../config/sharing-settings.ts'
import { printChecks } from '../../print-checks.ts'
import { markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { checkSettings } from './check-server.ts'
import { authorityOf, chainDefaults, provideWallet } from './open-network-settings.ts'
import { ownAddresses } from './own-addresses.ts'
import { readSettingsFile, writeSettings } from './settings-file.ts'

export interface InitOptions extends NetworkOptions {
  folder: string
  config?: string
  address?: string
  listen?: string
  ipv6?: string
  dnsPort?: number
  httpPort?: number
  httpsPort?: number
  overlayPort?: number
  authority?: string
  behind?: string
  inFront?: boolean
  json: boolean
}

export async function edgeInit(options: InitOptions): Promise<void> {
  const folder = resolve(options.folder)
  const file = resolve(options.config ?? join(folder, 'edge.json'))
  const { text: before, settings: old } = await readSettingsFile(file)
  const keepsNetwork =
    options.network === undefined && options.data === undefined && existsSync(old['chain.addresses'])
  const network = keepsNetwork ? undefined : await networkOf(options)
  const addresses = network && (await addressesOf(network))
  if (addresses?.builtIn !== undefined) {
    throw new Fault(
      'input/invalid',
      `${addresses.suffix} is a private network, which admits edges by invitation`,
      {
        hint: 'Run `inxt edge join INVITATION` instead.',
      },
    )
  }
  const changes = await changesFor(options, network, old, valueSpans(before))
  const text = withSettings(before, { ...changes, ...sharingSettings({ ...old, ...changes }, options) })
  // Every error is named before anything is written.
  const settings = settingsFrom([{ source: file, values: parseJsonText(text, keepLastKey) }])
  if (addresses !== undefined)
    await writeWhole(settings['chain.addresses'], `${JSON.stringify(addresses, null, 2)}\n`, {
      folder: 0o700,
    })
  await provideWallet(settings)
  await writeSettings(file, text)
  const results = await checkSettings({ data: folder, config: file, preset: 'internet', set: [] })
  const isReady = results.every(({ state }) => state !== 'failed')
  if (!isReady) markFailed()
  if (text !== before && (await lockOwner(folder)) !== undefined)
    printWarning('The edge is running with its old settings. Restart it to apply the changes.')
  if (options.json) return printJson({ file, isReady, checks: results })
  const terminal = createTerminal()
  printChecks(terminal, results)
  terminal.line(`  settings  ${terminal.paint('cyan', file)}`)
  if (network?.faucet && results.some(({ name, state }) => name === 'funds' && state === 'failed'))
    terminal.line('\n  This test network has a faucet: inxt wallet fund ADDRESS')
  terminal.line(
    isReady
      ? `\n  Start the edge: inxt edge --data ${folder} --config ${file}\n`
      : `\n  Fix the problems marked above, then run: inxt doctor --data ${folder} --config ${file}\n`,
  )
}

/** --network may also be the domain or the URL of a network that was not added. */
function networkOf(options: InitOptions): Promise<Network> {
  const { network, rpc } = options
  return findNetwork(options).catch(async error => {
    if (!isFault(error, 'config/unreadable') || !network?.includes('.')) throw error
    return withOwnRpc(await readSource(network), rpc)
  })
}

/** An option replaces a setting. A default applies only to a setting that the file lacks. */
async function changesFor(
  options: InitOptions,
  network: Network | undefined,
  old: Settings,
  written: Pick<ReadonlySet<string>, 'has'>,
): Promise<Partial<Settings>> {
  const folder = resolve(options.folder)
  const address = options.address ?? (written.has('edge.address') ? old['edge.address'] : await askAddress())
  const tlsPort = options.httpsPort ?? (written.has('http.tlsPort') ? old['http.tlsPort'] : 443)
  const authority = tlsPort === 0 ? 'none' : authorityOf(network?.suffix ?? old['edge.suffix'])
  // An edge with an HTTPS port does not start without an authority.
  const turnsOnHttps = tlsPort !== 0 && old['certificates.authority'] === 'none'
  const others = network && { ...network, edges: network.edges.filter(edge => edge.address !== address) }
  const defaults = chainDefaults(folder, old, others)
  const rows: [name: SettingName, given: string | number | undefined, usual?: string | number | undefined][] =
    [
      ['edge.address', address],
      ['edge.listen', options.listen],
      ['edge.ipv6', options.ipv6],
      ['edge.suffix', network?.suffix],
      ['dns.port', options.dnsPort, 53],
      ['http.port', options.httpPort, 80],
      ['http.tlsPort', tlsPort],
      ['http.behind', options.behind],
      ['overlay.port', options.overlayPort, 4001],
      ['chain.rpc', options.rpc],
      ['chain.addresses', old['chain.addresses'] || join(folder, 'contracts.json')],
      ['chain.wallet', defaults['chain.wallet']],
      ['certificates.authority', options.authority ?? (turnsOnHttps ? authority : undefined), authority],
    ]
  const values = rows.map(([name, given, usual]) => [name, given ?? (written.has(name) ? undefined : usual)])
  const lacking = Object.entries(defaults).filter(([name]) => !written.has(name))
  return Object.fromEntries([...values.filter(([, value]) => value !== undefined), ...lacking])
}

/** Suggests the machine's first non-loopback address. */
async function askAddress(): Promise<string> {
  const suggested = ownAddresses().find(address => isIPv4(address) && !address.startsWith('127.'))
  if (!process.stdin.isTTY) {
    throw new Fault('input/invalid', 'The address of the edge is missing.', {
      hint: `Add --address with the public IPv4 address of this machine${suggested ? `, such as ${suggested}` : ''}.`,
    })
  }
  using input = createInterface({ input: process.stdin, output: process.stderr })
  const typed = await input.question(`  Public IPv4 address of this machine [${suggested ?? ''}] `)
  return typed.trim() || suggested || ''
}
