// `inxt follow` and `inxt key pin`: sites that are published on IPFS, and that edges update by themselves.

import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import {
  type PublishingOptions,
  printAddresses,
  sessionOptions,
} from '../../../cli/commands/publish/publication-options.ts'
import { chainRequestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson, quiet, type Terminal } from '../../../cli/terminal.ts'
import { refuseEarly } from '../../../client/access/refuse-early.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import type { EdgeState } from '../../../client/publish/live-version.ts'
import { sourceText } from '../../../client/publish/point-name.ts'
import { siteUrls } from '../../../client/publish/site-urls.ts'
import {
  makePinningKey,
  readFollowing,
  type SourceRequest,
  sourceOf,
  startFollowing,
  stopFollowing,
} from '../client/follow-requests.ts'

export async function follow(
  typedName: string,
  typedSource: string | undefined,
  options: PublishingOptions & { stop: boolean },
): Promise<void> {
  if (options.stop && typedSource !== undefined)
    throw new Fault('input/invalid', '--stop cannot be used with a source')
  const source = typedSource === undefined ? undefined : sourceOf(typedSource)
  const name = await siteLabel(typedName)
  if (options.stop) await refuseEarly(await chainRequestFor(options), 'publish', name)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const request = { ...sessionOptions(options, network, terminal), site: name }
  if (typedSource === undefined) return showOrStop(request, options, terminal)
  const { warnings, ...followed } = await startFollowing({ ...request, source: typedSource })
  if (options.json) return printJson({ name, ...followed, warnings })
  terminal.line(`\n  ${name} follows ${source}. Whoever controls that name can now publish the site.`)
  terminal.line(`  CID   ${followed.root}`)
  printProblems(terminal, followed.edges, warnings)
  printAddresses(terminal, siteUrls(`${name}.${network.suffix}`, network.edges), network)
  terminal.line()
}

async function showOrStop(
  request: SourceRequest,
  options: { stop: boolean; json: boolean },
  terminal: Terminal,
): Promise<void> {
  const { site: name } = request
  const changed = options.stop && (await stopFollowing(request))
  if (changed)
    return options.json ? printJson(changed) : terminal.line(`\n  ${name} stays at ${changed.root}.\n`)
  const { source, edges, warnings } = await readFollowing(request)
  if (source === null)
    return options.json ? printJson({ name, source, edges }) : terminal.line(`  ${name} follows nothing.\n`)
  if (options.json) return printJson({ name, source, edges, warnings })
  terminal.line(`  ${name} follows ${sourceText(source)}.\n`)
  const stateText = ({ isCurrent, problem }: EdgeState) =>
    isCurrent ? 'current' : problem ? 'failing' : 'updating'
  terminal.table(
    ['edge', 'version', 'state'],
    edges.map(edge => [edge.address, edge.root ?? 'no site', stateText(edge)]),
  )
  printProblems(terminal, edges, warnings)
  terminal.line()
}

export async function pinKey(typed: string | undefined, options: PublishingOptions): Promise<void> {
  const name = await siteLabel(typed)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const request = { ...sessionOptions(options, network, terminal), site: name }
  const { root, key, endpoint, endpoints, edges } = await makePinningKey(request)
  if (options.json) return printJson({ name, root, key, endpoint, endpoints })
  terminal.line(`\n  ${key}\n`)
  terminal.line(
    `  Each CID that is pinned with this key replaces ${name}. Earlier pinning keys no longer work.`,
  )
  terminal.line(`  ipfs pin remote service add ${name} ${endpoint} KEY`)
  terminal.line(`  ipfs pin remote add --service ${name} CID`)
  if (!endpoint.startsWith('https:'))
    terminal.line(
      `  ${terminal.paint('yellow', 'note')} the endpoint has no HTTPS, so the key travels unencrypted`,
    )
  printProblems(terminal, edges)
  terminal.line()
}

function printProblems(
  terminal: Terminal,
  edges: readonly EdgeState[],
  warnings: readonly string[] = [],
): void {
  const problems = edges.flatMap(({ address, problem }) => (problem === null ? [] : `${address}: ${problem}`))
  for (const text of [...problems, ...warnings])
    terminal.line(`  ${terminal.paint('yellow', 'warning')} ${printableText(text)}`)
}
