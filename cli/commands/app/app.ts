// `inxt app`: runs an application from a Compose file on machines of the network.
//
// The description and the images are published under the name as a site is, so the name's owner decides about them, and
// they travel by hash. The chosen machines read them from there.

import { randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ApplicationResponse, hostingApi } from '../../../base/api/hosting.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { readBlocksFrom } from '../../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../../client/network-profile.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { replaceFile } from '../../../client/publish/replace-file.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readFile as readFileContent } from '../../../content/dag/read-file.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import {
  type Application,
  applicationFile,
  countMax,
  needsOf,
  parseApplication,
  sparesMax,
  volumesOf,
} from '../../../services/hosting/application.ts'
import { readCompose } from '../../../services/hosting/compose-file.ts'
import { composeBytesMax } from '../../../services/hosting/compose-yaml.ts'
import type { Needs } from '../../../services/hosting/placement.ts'
import { imageArchitecture, type Machine, misfit } from '../../../services/hosting/placement.ts'
import { findEdges, type NetworkOptions } from '../../open-chain.ts'
import { createTerminal, durationText, printJson, quiet, type Terminal } from '../../terminal.ts'
import { counted, type PublishingOptions, sessionOptions } from '../publication-options.ts'
import { baseOf, writeImage } from './images.ts'
import { readMachines } from './machines.ts'
import { sealVolumeKeys } from './volume-keys.ts'

interface DeployOptions extends PublishingOptions {
  near?: string
}

const pollMs = 300
const askMs = 3000

export async function appDeploy(file: string, name: string, options: DeployOptions): Promise<void> {
  const text = await readTextFile(file, composeBytesMax)
  const { priceMaxInxt, countries, bytesPerS, architecture, ...compose } = readCompose(text, process.env)
  // Building the images takes long, so an application that edges would refuse is refused first.
  const unbuilt = compose.services.map(({ source: _, ...service }) => ({ ...service, image: 'oci:images/x' }))
  parseApplication(JSON.stringify({ ...compose, build: 'x', machines: [], services: unbuilt }))
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  // Images of this machine run on machines of its kind.
  const attributes = { bytesPerS, architecture: architecture ?? imageArchitecture(process.arch) }
  const needs = {
    ...needsOf({ services: unbuilt }),
    priceMaxInxt,
    countries,
    ...attributes,
  }
  const all = await readMachines(network, needs, options.near)
  const before = compose.version === 1 ? undefined : await readBefore(network, name)
  const machines = withData(before, all, chooseMachines(all, needs, compose))
  const folder = await mkdtemp(join(tmpdir(), 'inxt-app-'))
  try {
    const services = []
    for (const { source, ...service } of compose.services) {
      const image = await terminal.step(`image of ${service.name} is packed`, () =>
        writeImage(service.name, source, baseOf(file), folder),
      )
      services.push({ ...service, image })
    }
    const build = randomUUID()
    const peers = machines.map(({ peer }) => peer)
    const isNew = before === undefined || volumesOf(before).length === 0
    const application = {
      ...compose,
      build,
      services,
      machines: peers,
      ...(compose.version === 2 && {
        volumeKeys: await sealVolumeKeys(name, network.suffix, peers, isNew),
      }),
    }
    await publish(folder, name, application, options, network, terminal)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
  await finish(network, name, options, terminal)
}

/** The machines that fit, nearest first. Spare ones replace machines that vanish. Fault input/invalid. */
function chooseMachines(
  all: readonly Machine[],
  needs: Needs,
  { count, countMax: most = count }: Pick<Application, 'count' | 'countMax'>,
): Machine[] {
  const fitting = all.filter(machine => misfit(machine, needs) === undefined).slice(0, most + sparesMax)
  if (fitting.length >= count) return fitting
  const reasons = all.flatMap(machine => {
    const why = misfit(machine, needs)
    return why === undefined ? [] : [`${machine.edge}: ${why}`]
  })
  const what = `${fitting.length} of the ${counted(count, 'machine')} that are needed can run the application`
  throw new Fault('input/invalid', [what, ...reasons.slice(0, 20)].join('\n'), {
    hint: 'See all machines with `inxt machines`, or ask for less in the Compose file.',
  })
}

/** The version that is published now; undefined if there is none. */
async function readBefore(network: Network, name: string): Promise<Application | undefined> {
  try {
    const { root } = await readApplication(network, name)
    return parseApplication(await readPublished(network, root))
  } catch (error) {
    if (isFault(error, 'name/invalid')) return undefined
    throw error
  }
}

/** The machines of the version before have the volumes, so they come first. */
function withData(before: Application | undefined, all: readonly Machine[], chosen: Machine[]): Machine[] {
  if (before === undefined || volumesOf(before).length === 0) return chosen
  const known = all.filter(({ peer }) => before.machines.includes(peer))
  const order = known.sort((a, b) => before.machines.indexOf(a.peer) - before.machines.indexOf(b.peer))
  return [...new Set([...order, ...chosen])].slice(0, 1 + sparesMax)
}

async function publish(
  folder: string,
  name: string,
  application: Application,
  options: PublishingOptions,
  network: Network,
  terminal: Terminal,
): Promise<void> {
  const text = JSON.stringify(application)
  parseApplication(text)
  await writeFile(join(folder, applicationFile), text)
  // The name itself leads to the application too.
  await writeFile(join(folder, '_redirects'), `/* app:${name} 200!\n`)
  const { skipped } = await publishFolder({ ...sessionOptions(options, network, terminal), folder, name })
  const [first] = skipped
  if (first !== undefined) throw new Fault('config/invalid', `${first.path} of an image cannot be published`)
}

/** Waits until as many machines as wanted run the published version. Fault publish/timeout with their reasons. */
async function finish(
  network: Network,
  name: string,
  options: PublishingOptions,
  terminal: Terminal,
): Promise<void> {
  const running = await terminal.step('its machines run it', async () => {
    const endsAt = performance.now() + 1000 * options.timeout
    for (;;) {
      const { count, root, machines } = await readApplication(network, name)
      const ready = machines.filter(one => one.state === 'running' && one.root === root)
      if (ready.length >= count) return ready.map(({ edge }) => edge)
      const refusals = machines.filter(one => one.state === 'refused' && one.root === root)
      const isLost = machines.length - refusals.length < count
      if (isLost || performance.now() > endsAt) {
        const reasons = (isLost ? refusals : machines).map(
          ({ edge, state, why }) => `${edge}: ${why || state}`,
        )
        const what = `${ready.length} of ${counted(count, 'machine')} run ${name}`
        throw new Fault(isLost ? 'app/failed' : 'publish/timeout', [what, ...reasons].join('\n'))
      }
      await delay(pollMs)
    }
  })
  const url = urlOf(network, name)
  if (options.json) return printJson({ name, url, machines: running })
  terminal.line(`\n  ${name} runs on ${running.join(', ')}`)
  terminal.line(`  ${terminal.paint('cyan', url)}`)
  terminal.line(`  A site forwards requests to it with a line in _redirects: /api/* app:${name}\n`)
}

function urlOf({ suffix, edges }: Network, name: string): string {
  return new URL(`http://${name}.${suffix}:${edges[0]!.httpPort}/`).href
}

/** Returns the view of the first edge that answers. Faults: name/invalid, net/unreachable. */
export async function readApplication({ edges }: Network, name: string): Promise<ApplicationResponse> {
  const asked = edges.map(edge =>
    callEdge(edge, hostingApi.application, { params: { name }, timeoutMs: askMs }),
  )
  return Promise.any(asked).catch(({ errors }: AggregateError) => {
    throw errors.find(error => isFault(error, 'name/invalid')) ?? errors[0]
  })
}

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

export async function appScale(name: string, count: number, options: PublishingOptions): Promise<void> {
  if (count < 1 || count > countMax)
    throw new Fault('input/invalid', `an application runs on 1 to ${countMax} machines`, {
      hint: `To end it: inxt app remove ${name}`,
    })
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const { root } = await readApplication(network, name)
  const session = sessionOptions(options, network, terminal)
  const text = await readPublished(network, root)
  const before = parseApplication(text)
  const most = before.countMax === undefined ? {} : { countMax: Math.max(count, before.countMax) }
  const changed = JSON.stringify({ ...before, count, ...most })
  parseApplication(changed) // with volumes there can be one machine only
  await replaceFile({ ...session, name, root, file: applicationFile, bytes: Buffer.from(changed) })
  await finish(network, name, options, terminal)
}

async function readPublished({ edges }: Network, root: string): Promise<string> {
  using reader = readBlocksFrom(edges)
  const { get } = reader
  const found = await resolvePath(get, parseCid(root), applicationFile)
  if (found.kind !== 'file') throw new Fault('content/missing', `${root} contains no ${applicationFile}`)
  const parts: Uint8Array[] = []
  for await (const part of readFileContent({ get, cid: found.cid })) parts.push(part)
  return Buffer.concat(parts).toString('utf8')
}
