// `inxt follow` and `inxt key pin`: sites that are published on IPFS, and that edges update by themselves.

import { Fault, isFault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { readBlocksFrom } from '../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../client/network-profile.ts'
import { openToRead } from '../../client/open-to-read.ts'
import {
  type EdgeState,
  followPins,
  followSource,
  liveVersion,
  readStates,
} from '../../client/publish/follow-source.ts'
import { sourceText } from '../../client/publish/point-name.ts'
import { switchVersion } from '../../client/publish/promote-or-rollback.ts'
import { siteUrls } from '../../client/publish/site-urls.ts'
import { versionWarnings } from '../../client/publish/version-warnings.ts'
import { refuseEarly } from '../../client/refuse-early.ts'
import { liveEdges } from '../../client/status.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { followedSource, parseContentPath } from '../../content/ipfs/content-path.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { chainRequestFor } from '../request-for.ts'
import { createTerminal, printJson, quiet, type Terminal } from '../terminal.ts'
import { type PublishingOptions, printAddresses, sessionOptions } from './publication-options.ts'

export async function follow(
  typedName: string,
  typedSource: string | undefined,
  options: PublishingOptions & { stop: boolean },
): Promise<void> {
  if (options.stop && typedSource !== undefined) throw new Fault('input/invalid', '--stop takes no source')
  const source = typedSource === undefined ? undefined : sourceOf(typedSource)
  const name = await siteLabel(typedName)
  if (options.stop) await refuseEarly(await chainRequestFor(options), 'publish', name)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  if (source === undefined) return showOrStop(name, network, options, terminal)
  const followed = await followSource({ ...sessionOptions(options, network, terminal), name }, source)
  const warnings = await warningsOf(network, followed.edges)
  if (options.json) return printJson({ name, ...followed, warnings })
  terminal.line(`\n  ${name} follows ${source}. Whoever controls that name can now publish the site.`)
  terminal.line(`  root  ${followed.root}`)
  printProblems(terminal, followed.edges, warnings)
  printAddresses(terminal, siteUrls(`${name}.${network.suffix}`, network.edges), network)
  terminal.line()
}

async function showOrStop(
  name: string,
  network: Network,
  options: PublishingOptions & { stop: boolean },
  terminal: Terminal,
): Promise<void> {
  await using chain = await openChainFor(options)
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const source = followedSource(contenthash)
  if (source === undefined) {
    if (options.json) return printJson({ name, source: null, edges: [] })
    return terminal.line(`  ${name} follows nothing.\n`)
  }
  const live = await liveEdges(network)
  if (options.stop) {
    const root = await liveVersion(live, name, contenthash)
    if (root === undefined)
      throw new Fault('input/invalid', `${name} has no version to keep`, {
        hint: `Run: inxt unpublish ${name}`,
      })
    const changed = await switchVersion({ ...sessionOptions(options, network, terminal), name, root })
    return options.json ? printJson(changed) : terminal.line(`\n  ${name} stays at ${root}.\n`)
  }
  const edges = await readStates(live, name)
  const warnings = await warningsOf(network, edges)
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
  const {
    token: key,
    root,
    edges,
  } = await followPins({ ...sessionOptions(options, network, terminal), name })
  const endpoints = edges.map(({ url }) => `${url}/inxt/pinning/${name}`)
  const endpoint = endpoints.find(url => url.startsWith('https:')) ?? endpoints[0]!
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

/** Users also type the name of the DNSLink record, or the URL of the site. */
function sourceOf(typed: string): string {
  const bare = typed.replace(/^(https?|ens):\/\//i, '').replace(/^_dnslink\./i, '')
  const isCid = /^baf[ky]\w+$/.test(bare)
  const path = parseContentPath(/^(\/|\w+:)/.test(bare) ? bare : `/${isCid ? 'ipfs' : 'ipns'}/${bare}`)
  if (path.kind === 'ipfs')
    throw new Fault('input/invalid', 'a CID never changes, so a site cannot follow it', {
      hint: 'Publish it: inxt publish ipfs://CID NAME',
    })
  if (path.path !== '') throw new Fault('input/invalid', `a site follows a whole name, without /${path.path}`)
  return path.name
}

/** Edges check a version only when they fetch it from IPFS, and not if somebody has published it to them before. */
async function warningsOf(network: Network, states: readonly EdgeState[]): Promise<string[]> {
  const root = (states.find(({ isCurrent }) => isCurrent) ?? states[0])?.root
  if (!root) return []
  await using chain = await openToRead(network)
  using blocks = readBlocksFrom(
    network.edges.filter(edge => states.some(one => one.address === edge.address)),
    chain,
  )
  try {
    return await versionWarnings(blocks.get, parseCid(root))
  } catch (error) {
    if (!isFault(error)) throw error
    return [`the files of the version were not checked: ${error.message}`]
  }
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
