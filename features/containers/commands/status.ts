// `inxt app status`: the machines of an application, its services, and their last exits.

import { sizeText } from '../../../base/bytes.ts'
import { counted } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { createTerminal, printJson, type Terminal } from '../../../cli/terminal.ts'
import { findEdges, type NetworkOptions } from '../../../client/io/find-network.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { openableAddress } from '../../../client/publish/site-urls.ts'
import type { ApplicationResponse } from '../api.ts'
import { readApplication, urlOf } from '../client/read-application.ts'

const exitsMax = 10

export async function appStatus(name: string, options: NetworkOptions & { json: boolean }): Promise<void> {
  const network = await findEdges(options)
  const application = await readApplication(network, name)
  if (options.json) return printJson({ ...application, url: urlOf(network, name) })
  const { machines, takeover } = application
  const terminal = createTerminal()
  terminal.line(`\n  ${name}: ${summaryOf(application)}`)
  printTable(terminal, ['machine', 'state', 'round trip', ''], machineRows(application))
  printTable(terminal, ['service', 'machine', 'state', 'restarts'], serviceRows(application))
  printTable(terminal, ['time', 'service', 'machine', 'event'], exitRows(application))
  for (const { usedBytes, bytesMax } of machines.flatMap(({ volumeUse }) => volumeUse ?? [])) {
    const full = usedBytes >= bytesMax ? ' They are full, and refuse writes.' : ''
    terminal.line(`\n  Its volumes use ${sizeText(usedBytes)} of ${sizeText(bytesMax)}.${full}`)
  }
  if (takeover?.isPossible) terminal.line('\n  It would survive the loss of its machine.')
  else if (takeover)
    terminal.line(`\n  It would not survive the loss of its machine: ${printableText(takeover.why)}.`)
  const hint = lostMachinesHint(name, application)
  if (hint !== undefined) terminal.line(`\n  ${hint.join('\n  ')}`)
  terminal.line(`\n  ${terminal.paint('cyan', openableAddress(urlOf(network, name), network))}\n`)
}

export function summaryOf({
  root,
  count,
  machines,
}: Pick<ApplicationResponse, 'root' | 'count' | 'machines'>): string {
  const running = machines.filter(({ state }) => state === 'running')
  if (running.length === 0 && machines.some(({ state }) => state === 'stopped')) return 'stopped by its owner'
  const outdated = running.filter(machine => machine.root !== '' && machine.root !== root).length
  const versions = outdated === 0 ? '' : `, ${outdated} with a previous version`
  return `${running.length} of ${counted(count, 'machine')} ${running.length === 1 ? 'runs' : 'run'} it${versions}`
}

function printTable(terminal: Terminal, head: readonly string[], rows: readonly string[][]): void {
  if (rows.length === 0) return
  terminal.line()
  terminal.table(
    head,
    rows.map(row => row.map(text => printableText(text))),
  )
}

type Machines = Pick<ApplicationResponse, 'machines'>

export function machineRows({ machines }: Machines): string[][] {
  return machines.map(({ peer, edge, state, rttMs, why }) => {
    // An edge answers with the peer id in place of an address that the registry no longer has.
    if (state === 'silent' && edge === peer)
      return [`...${peer.slice(-8)}`, 'gone', '', 'the server is no longer in the network']
    return [edge, state === 'none' ? 'standby' : state, rttMs === null ? 'unknown' : durationText(rttMs), why]
  })
}

/** Returns recovery advice if the application is waiting for unreachable machines. */
export function lostMachinesHint(name: string, { machines }: Machines): string[] | undefined {
  const has = (wanted: string): boolean => machines.some(({ state }) => state === wanted)
  if (has('running') || !has('silent') || !machines.some(one => one.lacksMajority)) return undefined
  return [
    'It waits for the machines that do not answer. If they are permanently lost, deploy its Compose file again:',
    `  inxt app deploy FILE ${name} --drop-silent-machines`,
    'It then continues with the newest copy on the other machines, or with empty volumes if they have none.',
  ]
}

function serviceRows({ machines }: ApplicationResponse): string[][] {
  return machines.flatMap(({ edge, services = [] }) =>
    services.map(({ name, state, health, restarts }) => [
      name,
      edge,
      health === undefined ? state : `${state}, ${health === 'starting' ? 'not yet healthy' : health}`,
      `${restarts}`,
    ]),
  )
}

function exitRows({ machines }: ApplicationResponse): string[][] {
  return machines
    .flatMap(({ edge, exits = [] }) => exits.map(exit => ({ edge, ...exit })))
    .sort((a, b) => a.at - b.at)
    .slice(-exitsMax)
    .map(({ at, service, edge, what }) => [
      new Date(at).toISOString().replace(/\.\d+/, ''),
      service,
      edge,
      what,
    ])
}
