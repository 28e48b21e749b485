// Output of a running devnet: a table of its edges, one link, three commands to paste, and then its events.

import { existsSync } from 'node:fs'
import { delimiter, join, relative } from 'node:path'
import { thisPlatform } from '../../base/io/platform.ts'
import { typedLine } from '../../base/io/shell.ts'
import { devnetFolder } from '../../client/io/find-network.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { DevnetEvent } from '../../dashboard/server/devnet-api.ts'
import type { Terminal } from '../terminal.ts'
import type { DevnetPlan } from './plan.ts'

export interface RunningDevnet {
  readonly network: Network
  /** Address of the dashboard; undefined if its page is not built. */
  readonly dashboard: string | undefined
}

export function printGuide(
  terminal: Terminal,
  plan: DevnetPlan,
  { network, dashboard }: RunningDevnet,
): void {
  const { line, paint } = terminal
  line()
  terminal.table(
    ['edge', 'DNS (UDP, TCP)', 'HTTP', 'HTTPS', 'overlay (UDP, TCP)', 'process'],
    network.edges.map(edge => [
      `${edge.number}`,
      `${edge.address}:${edge.dnsPort}`,
      `${edge.address}:${edge.httpPort}`,
      `${edge.address}:${edge.httpsPort}`,
      `${edge.address}:${edge.overlayPort}`,
      `${edge.pid}`,
    ]),
  )
  if (dashboard !== undefined) {
    line(`\n  Open the network, kill an edge, and try the other experiments:`)
    line(`\n      ${paint(['bold', 'cyan'], `${dashboard}#network`)}`)
  }
  line('\n  In a second terminal, in this folder, you can publish a site, list the edges, and kill one:\n')
  for (const command of firstCommands(plan, network)) line(`      ${paint('cyan', command)}`)
  if (commandName() !== 'inxt' && thisPlatform.hasSignals) {
    line('\n  Hints and the manual call this program `inxt`. To use that name in the second terminal:\n')
    line(`      ${paint('cyan', `alias inxt=${typedLine([typedLine(['node', process.argv[1]!])])}`)}`)
  }
  line(`\n  Ctrl-C stops everything. The next start continues with the state in ${plan.data}.\n`)
}

/** Returns commands that need no program but a shell and Node.js. */
function firstCommands({ data, starterFolder }: DevnetPlan, { edges }: Network): string[] {
  const inxt = commandName()
  const option = data === devnetFolder ? '' : ` --data ${pathArgument(data)}`
  const { pid } = edges.at(-1)!
  return [
    `${inxt} publish ${pathArgument(starterFolder)} mysite${option}`,
    `${inxt} status${option}`,
    thisPlatform.hasSignals ? `kill -9 ${pid}` : `taskkill /f /pid ${pid}`,
  ]
}

/** npm extends the PATH only for the programs that it starts, so a second terminal lacks those folders. */
function isInstalled(): boolean {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  return folders.some(folder => !folder.includes('node_modules') && existsSync(join(folder, 'inxt')))
}

/** Never `npx inxt`, which outside the checkout would run whatever package has that name in the public registry. */
function commandName(): string {
  const isOfCheckout = process.env['npm_lifecycle_event'] === 'start'
  return isInstalled() && !isOfCheckout ? 'inxt' : `node ${pathArgument(process.argv[1]!)}`
}

function pathArgument(path: string): string {
  const below = relative('.', path) || '.'
  return typedLine([below.startsWith('..') ? path : below])
}

const colours = { good: 'green', warning: 'yellow', bad: 'red' } as const

export function printEvent({ line, paint }: Terminal, { at, afterMs, text, tone }: DevnetEvent): void {
  const time =
    afterMs === undefined ? new Date(at).toTimeString().slice(0, 8) : `+${(afterMs / 1000).toFixed(1)} s`
  line(`  ${paint('dim', time.padStart(8))}  ${tone === 'plain' ? text : paint(colours[tone], text)}`)
}
