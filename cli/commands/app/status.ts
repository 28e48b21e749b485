// `inxt app status`: the machines of an application, and their states.

import { readApplication, urlOf } from '../../../client/applications/read-application.ts'
import { findEdges, type NetworkOptions } from '../../open-chain.ts'
import { createTerminal, durationText, printJson } from '../../terminal.ts'
import { counted } from '../publication-options.ts'

export async function appStatus(name: string, options: NetworkOptions & { json: boolean }): Promise<void> {
  const network = await findEdges(options)
  const application = await readApplication(network, name)
  if (options.json) return printJson({ ...application, url: urlOf(network, name) })
  const { count, machines } = application
  const terminal = createTerminal()
  const running = machines.filter(({ state }) => state === 'running').length
  terminal.line(`\n  ${name}: ${running} of ${counted(count, 'machine')} run it\n`)
  terminal.table(
    ['machine', 'state', 'round trip', ''],
    machines.map(({ edge, state, rttMs, why }) => [
      edge,
      state === 'none' ? 'spare' : state,
      rttMs === null ? 'unknown' : durationText(rttMs),
      why,
    ]),
  )
  terminal.line(`\n  ${terminal.paint('cyan', urlOf(network, name))}\n`)
}
