// `inxt app status`: the machines of an application, its services, and their last exits.

import type { ApplicationResponse } from '../../../base/api/hosting.ts'
import { counted } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { readApplication, urlOf } from '../../../client/applications/read-application.ts'
import { findEdges, type NetworkOptions } from '../../open-chain.ts'
import { createTerminal, durationText, printJson, type Terminal } from '../../terminal.ts'

const exitsMax = 10

export async function appStatus(name: string, options: NetworkOptions & { json: boolean }): Promise<void> {
  const network = await findEdges(options)
  const application = await readApplication(network, name)
  if (options.json) return printJson({ ...application, url: urlOf(network, name) })
  const { count, machines, takeover } = application
  const terminal = createTerminal()
  const running = machines.filter(({ state }) => state === 'running').length
  const isStopped = running === 0 && machines.some(({ state }) => state === 'stopped')
  const summary = isStopped ? 'stopped by its owner' : `${running} of ${counted(count, 'machine')} run it`
  terminal.line(`\n  ${name}: ${summary}`)
  printTable(
    terminal,
    ['machine', 'state', 'round trip', ''],
    machines.map(({ edge, state, rttMs, why }) => [
      edge,
      state === 'none' ? 'standby' : state,
      rttMs === null ? 'unknown' : durationText(rttMs),
      why,
    ]),
  )
  printTable(terminal, ['service', 'machine', 'state', 'restarts'], serviceRows(application))
  printTable(terminal, ['time', 'service', 'machine', 'event'], exitRows(application))
  if (takeover?.isPossible) terminal.line('\n  It would survive the death of its machine.')
  else if (takeover)
    terminal.line(`\n  It would not survive the death of its machine: ${printableText(takeover.why)}.`)
  terminal.line(`\n  ${terminal.paint('cyan', urlOf(network, name))}\n`)
}

function printTable(terminal: Terminal, head: readonly string[], rows: readonly string[][]): void {
  if (rows.length === 0) return
  terminal.line()
  terminal.table(
    head,
    rows.map(row => row.map(text => printableText(text))),
  )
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
