// `inxt doctor`: checks an edge and its machine, or a site, and says what to do about each problem.

import { join } from 'node:path'
import { toHex } from '../../base/bytes.ts'
import { type Fault, isFault, withoutFault } from '../../base/fault.ts'
import type { CheckResult } from '../../client/check-result.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { readIdentity } from '../../overlay/io/identity.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { markFailed } from '../command-caller.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson, type Terminal } from '../terminal.ts'
import { checkSite, checkSiteWithoutChain } from './check-site.ts'
import { MachineCheck } from './edge/check-machine.ts'
import { withUsualPaths } from './edge/settings-file.ts'

interface DoctorOptions extends EdgeOptions {
  json: boolean
  network?: string
}

/** Checks a site, or without a name an edge. */
export async function doctor(site: string | undefined, options: DoctorOptions): Promise<void> {
  const results =
    site === undefined ? await checkSettings(withUsualPaths(options)) : await checkSiteOf(site, options)
  if (results.some(({ state }) => state === 'failed')) markFailed()
  if (options.json) return printJson({ checks: results })
  printChecks(createTerminal(), results)
}

async function checkSiteOf(typed: string, options: DoctorOptions): Promise<CheckResult[]> {
  const [name, network] = await Promise.all([siteLabel(typed), findEdges(options)])
  await using stack = new AsyncDisposableStack()
  const chain = await tryChain(options, stack)
  return await (isFault(chain)
    ? checkSiteWithoutChain(chain, network, name)
    : checkSite(chain, network, name))
}

/** Returns the Fault of a chain that does not answer or is another one, because edges serve without it. */
async function tryChain(options: AccountOptions, stack: AsyncDisposableStack): Promise<OpenChain | Fault> {
  try {
    return stack.use(await openChainFor(options))
  } catch (error) {
    if (isFault(error) && error.code.startsWith('chain/')) return error
    throw error
  }
}

/** Faults: config/invalid, config/unreadable. */
export async function checkSettings(options: EdgeOptions): Promise<CheckResult[]> {
  const { data, settings } = await edgeSettings(options)
  const account = edgeAccount(data, settings)
  const address = settings['edge.address']
  const own = {
    number: 1,
    address,
    dnsPort: settings['dns.port'],
    httpPort: settings['http.port'],
    httpsPort: settings['http.tlsPort'],
    overlayPort: settings['overlay.port'],
    pid: 0,
  }
  await using stack = new AsyncDisposableStack()
  // A running edge knows the others without the chain.
  const [chain, { edges }] = await Promise.all([
    tryChain(account, stack),
    findEdges({ ...account, knownEdges: [own] }),
  ])
  const operator = await readWalletAddress(account.wallet)
    .then(async found => found ?? (isFault(chain) ? undefined : (await chain.openWallet()).address))
    .catch(withoutFault)
  const identity = await readIdentity(join(data, 'identity.pem'))
  return await new MachineCheck({
    settings,
    folder: data,
    chain,
    operator,
    peerKey: identity && `0x${toHex(identity.publicKey)}`,
    others: edges.filter(edge => edge.address !== address),
  }).run()
}

const marks = { ok: ['green', '✔'], warning: ['yellow', '!'], failed: ['red', '✖'] } as const

export function printChecks(terminal: Terminal, results: readonly CheckResult[]): void {
  terminal.line()
  for (const { name, state, what, hint } of results) {
    const [colour, mark] = marks[state]
    terminal.line(`  ${terminal.paint(colour, mark)} ${name.padEnd(13)} ${what}`)
    for (const line of hint === '' ? [] : hint.split('\n'))
      terminal.line(`    ${' '.repeat(13)} ${terminal.paint('dim', line)}`)
  }
  terminal.line()
}
