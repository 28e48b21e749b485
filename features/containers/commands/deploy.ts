// `inxt app deploy`: runs an application from a Compose file on machines of the network.

import { exceptionsOf } from '../../../cli/commands/publish/gate-options.ts'
import { type PublishingOptions, sessionOptions } from '../../../cli/commands/publish/publication-options.ts'
import {
  createTerminal,
  printJson,
  printNote,
  printWarning,
  quiet,
  type Terminal,
} from '../../../cli/terminal.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { labelOf } from '../../../client/operations/signed-request.ts'
import { openableAddress } from '../../../client/publish/site-urls.ts'
import type { RunningApplication } from '../client/await-application.ts'
import {
  checkProject,
  type DeployedApplication,
  type DeployRequest,
  deployApplication,
} from '../client/deploy-application.ts'
import { readProject } from '../client/project.ts'

type DeployOptions = PublishingOptions &
  Pick<DeployRequest, 'allow' | 'near' | 'engine' | 'dropVolumes' | 'dropSilentMachines'>

export async function appDeploy(file: string, name: string, options: DeployOptions): Promise<void> {
  const project = await readProject(file)
  for (const note of project.compose.notes) printWarning(note)
  checkProject(project, name)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const { near, engine, dropVolumes, dropSilentMachines } = options
  const deployed = await deployApplication({
    ...sessionOptions(options, network, terminal),
    project,
    site: name,
    allow: await exceptionsOf(await labelOf(name), options.allow),
    near,
    ...(engine && { engine }),
    dropVolumes,
    dropSilentMachines,
    onRemark: (kind, text) => (kind === 'warning' ? printWarning(text) : printNote(terminal, text)),
  })
  if (options.json) return printJson(deployed)
  printRunning(terminal, deployed, network)
}

export function printRunning(
  terminal: Terminal,
  { name, url, machines, entrances }: RunningApplication & Partial<DeployedApplication>,
  network: Network,
): void {
  const link = (address: string): string => terminal.paint('cyan', openableAddress(address, network))
  terminal.line(`\n  ${name} runs on ${machines.join(', ')}`)
  if (entrances === undefined) terminal.line(`  ${link(url)}`)
  for (const { url, service, port } of entrances ?? [])
    terminal.line(`  ${link(url)}  ${service ? `${service}:` : 'port '}${port}`)
  terminal.line(`  A site forwards requests to it with a line in _redirects: /api/* app:${name}\n`)
}
