// `inxt app scale`: changes the number of machines that run an application.

import { type PublishingOptions, sessionOptions } from '../../../cli/commands/publish/publication-options.ts'
import { createTerminal, printJson, quiet } from '../../../cli/terminal.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { requireMachineCount, scaleApplication } from '../client/scale-application.ts'
import { printRunning } from './deploy.ts'

export async function appScale(name: string, count: number, options: PublishingOptions): Promise<void> {
  requireMachineCount(name, count)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const running = await scaleApplication({ ...sessionOptions(options, network, terminal), site: name, count })
  if (options.json) printJson(running)
  else printRunning(terminal, running, network)
}
