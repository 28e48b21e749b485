// `inxt edge init`: prepares a machine to run an edge. It asks for what is missing, writes the settings, creates the
// wallet of the edge, and checks everything.
//
//   <folder>/edge.json            settings, for `inxt edge --config`; --config names another file
//   <folder>/contracts.json       addresses of the contracts
//   <folder>/operator.json        wallet that registers the edge, encrypted
//   <folder>/operator.passphrase  its passphrase, since an edge starts without a person
//
// A second run keeps what is there, and changes only the settings that are given.

import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { Fault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { hasKey } from '../../../base/text/endpoint-url.ts'
import { addressesOf, type Network } from '../../../client/network-profile.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { createKeystore } from '../../../registry-contract/io/wallet/keystore.ts'
import { findNetwork, type NetworkOptions } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { checkSettings, printChecks } from '../doctor.ts'

export interface InitOptions extends NetworkOptions {
  folder: string
  config?: string
  address?: string
  listen?: string
  ipv6?: string
  dnsPort: number
  httpPort: number
  httpsPort: number
  overlayPort: number
  authority?: string
  json: boolean
}

/** deploy/systemd/inxt-edge.service runs the edge in this group. */
const serviceGroup = 'inxt'

/** An operator who uses this authority accepts its terms. */
const usualAuthority = 'https://acme-v02.api.letsencrypt.org/directory'

export async function edgeInit(options: InitOptions): Promise<void> {
  const folder = resolve(options.folder)
  const network = await findNetwork(options)
  const addresses = await addressesOf(network)
  const file = resolve(options.config ?? join(folder, 'edge.json'))
  const before = ((await readJson(file)) ?? {}) as Record<string, unknown>
  const address = options.address ?? (before['edge.address'] as string | undefined) ?? (await askAddress())
  const contracts = join(folder, 'contracts.json')
  const [wallet, passphrase] = [join(folder, 'operator.json'), join(folder, 'operator.passphrase')]
  const isPublic = network.suffix.includes('.')
  const values = {
    version: 1,
    ...before,
    'edge.address': address,
    ...(options.listen !== undefined && { 'edge.listen': options.listen }),
    ...(options.ipv6 !== undefined && { 'edge.ipv6': options.ipv6 }),
    'edge.suffix': addresses.suffix,
    'dns.port': options.dnsPort,
    'http.port': options.httpPort,
    'http.tlsPort': options.httpsPort,
    'overlay.port': options.overlayPort,
    'chain.rpc': options.rpc ?? before['chain.rpc'] ?? network.rpc,
    'chain.addresses': contracts,
    'chain.snapshots': before['chain.snapshots'] ?? snapshotsFrom(network, address),
    'chain.wallet': wallet,
    'chain.passphraseFile': passphrase,
    'certificates.authority':
      options.authority ?? before['certificates.authority'] ?? authorityFor(options.httpsPort, isPublic),
  }
  settingsFrom([{ source: file, values }]) // throws a Fault that names every error
  await writeWhole(contracts, `${JSON.stringify(addresses, null, 2)}\n`, { folder: 0o700 })
  if (!existsSync(wallet)) {
    const secret = randomBytes(24).toString('base64url')
    await writeWhole(passphrase, `${secret}\n`, { file: 0o600 })
    await createKeystore({ file: wallet, passphrase: secret })
  }
  await writeSettings(file, values)
  const results = await checkSettings({ data: folder, config: file, preset: 'internet', set: [] })
  const isReady = results.every(({ state }) => state !== 'failed')
  if (!isReady) process.exitCode = 1
  if (options.json) return printJson({ file, isReady, checks: results })
  const terminal = createTerminal()
  printChecks(terminal, results)
  terminal.line(`  settings  ${terminal.paint('cyan', file)}`)
  terminal.line(
    isReady
      ? `\n  Start the edge: inxt edge --data ${folder} --config ${file}\n`
      : `\n  Solve what is marked above, then run: inxt doctor --data ${folder} --config ${file}\n`,
  )
}

/** Settings with the key of a provider are for their owner, and for the group of the systemd service. */
async function writeSettings(file: string, values: object): Promise<void> {
  const text = `${JSON.stringify(values, null, 2)}\n`
  const endpoints = Object.entries(values).filter(([name]) => /^chain(\.rpc|\.beacon)?$/.test(name))
  if (!hasKey(JSON.stringify(endpoints))) return writeWhole(file, text)
  await writeWhole(file, text, { file: 0o600 })
  const isShared = spawnSync('chgrp', [serviceGroup, file]).status === 0
  if (isShared) await chmod(file, 0o640)
  const readers = isShared ? `its owner and the group ${serviceGroup}` : 'its owner'
  createTerminal(process.stderr).line(
    `\n  ${file} contains the key of a provider, so only ${readers} can read it.`,
  )
}

/** Returns the URLs of up to three other edges of the profile. */
function snapshotsFrom({ edges }: Network, own: string): string {
  const others = edges.filter(({ address }) => address !== own).slice(0, 3)
  return others.map(({ address, httpPort }) => `http://${address}:${httpPort}`).join()
}

function authorityFor(httpsPort: number, isPublic: boolean): string {
  if (httpsPort === 0) return 'none'
  return isPublic ? usualAuthority : 'local'
}

/** The first address of the machine that is not a loopback address is suggested. */
async function askAddress(): Promise<string> {
  const local = Object.values(networkInterfaces()).flatMap(entries => entries ?? [])
  const suggested = local.find(({ family, internal }) => family === 'IPv4' && !internal)?.address
  if (!process.stdin.isTTY) {
    throw new Fault('input/invalid', 'The address of the edge is missing.', {
      hint: `Add --address with the public IPv4 address of this machine${suggested ? `, such as ${suggested}` : ''}.`,
    })
  }
  const input = createInterface({ input: process.stdin, output: process.stderr })
  try {
    const typed = await input.question(`  Public IPv4 address of this machine [${suggested ?? ''}] `)
    return typed.trim() || suggested || ''
  } finally {
    input.close()
  }
}
