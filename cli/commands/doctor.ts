// `inxt doctor`: checks an edge and its machine, or a site, and says what to do about each problem.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { withRegisteredEdges } from '../../client/registry-from-edges.ts'
import { readIdentity } from '../../overlay/io/identity.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson, type Terminal } from '../terminal.ts'
import { checkSite } from './check-site.ts'
import { type CheckResult, checkEdge } from './edge/check-machine.ts'

interface DoctorOptions extends EdgeOptions {
  json: boolean
  network?: string
}

/** Checks a site, or without a name an edge. */
export async function doctor(site: string | undefined, options: DoctorOptions): Promise<void> {
  const results = site === undefined ? await checkEdgeOf(options) : await checkSiteOf(site, options)
  if (results.some(({ state }) => state === 'failed')) process.exitCode = 1
  if (options.json) return printJson({ checks: results })
  printChecks(createTerminal(), results)
}

async function checkSiteOf(typed: string, options: DoctorOptions): Promise<CheckResult[]> {
  const [name, network] = await Promise.all([siteLabel(typed), findEdges(options)])
  await using chain = await openChainFor(options)
  return await checkSite(chain, network, name)
}

function checkEdgeOf(options: DoctorOptions): Promise<CheckResult[]> {
  const usual = options.data && join(options.data, 'edge.json')
  const config = options.config ?? (usual && existsSync(usual) ? usual : undefined)
  return checkSettings({ ...options, ...(config && { config }) })
}

/** Faults: config/invalid, config/unreadable, chain/*. */
export async function checkSettings(options: EdgeOptions): Promise<CheckResult[]> {
  const { data, settings } = await edgeSettings(options)
  const account = edgeAccount(data, settings)
  await using chain = await openChainFor(account)
  const operator = await readWalletAddress(account.wallet)
    .then(async address => address ?? (await chain.openWallet()).address)
    .catch(error => {
      if (isFault(error)) return undefined
      throw error
    })
  const { addresses } = chain
  const network = { version: 1 as const, suffix: addresses.suffix, rpc: settings['chain.rpc'], addresses }
  const profile = { ...network, addressesFile: '', walletFile: '', edges: [], chainPid: 0 }
  const edges = await withRegisteredEdges(profile).then(
    found => found.edges,
    error => {
      if (isFault(error)) return []
      throw error
    },
  )
  const identity = await readIdentity(join(data, 'identity.pem'))
  return await checkEdge({
    settings,
    folder: data,
    chain,
    operator,
    peerKey: identity && `0x${toHex(identity.publicKey)}`,
    others: edges.filter(({ address }) => address !== settings['edge.address']),
  })
}

const marks = { ok: ['green', '✔'], warning: ['yellow', '!'], failed: ['red', '✖'] } as const

export function printChecks(terminal: Terminal, results: readonly CheckResult[]): void {
  terminal.line()
  for (const { name, state, what, hint } of results) {
    const [colour, mark] = marks[state]
    terminal.line(`  ${terminal.paint(colour, mark)} ${name.padEnd(13)} ${what}`)
    if (hint !== '') terminal.line(`    ${' '.repeat(13)} ${terminal.paint('dim', hint)}`)
  }
  terminal.line()
}
