// `inxt app scale`: changes the number of machines that run an application.

import { requireMachineCount, scaleApplication } from '../../../client/hosting/scale-application.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { type PublishingOptions, sessionOptions } from '../publish/publication-options.ts'
import { printRunning } from './deploy.ts'

export async function appScale(name: string, count: number, options: PublishingOptions): Promise<void> {
  requireMachineCount(name, count)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const running = await scaleApplication({ ...sessionOptions(options, network, terminal), site: name, count })
  if (options.json) printJson(running)
  else printRunning(terminal, running, network)
}
