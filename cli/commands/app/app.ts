// `inxt app`: runs an application from a Compose file on machines of the network.
//
// The description and the images are published under the name as a site is, so the name's owner decides about them, and
// they travel by hash. The chosen machines read them from there.

import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { type ApplicationResponse, type EngineName, hostingApi } from '../../../base/api/hosting.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import { readBlocksFrom } from '../../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../../client/network-profile.ts'
import { openToRead } from '../../../client/open-to-read.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { replaceFile } from '../../../client/publish/replace-file.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readFile as readFileContent } from '../../../content/dag/read-file.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import {
  type Application,
  applicationFile,
  countMax,
  needsOf,
  parseApplication,
  sparesMax,
  volumesOf,
} from '../../../services/hosting/application.ts'
import type { ComposeApplication } from '../../../services/hosting/compose/compose-file.ts'
import { areVolumesApart, EngineChoice, isCluster } from '../../../services/hosting/engine-choice.ts'
import { readCopies } from '../../../services/hosting/io/read-copies.ts'
import { sealFiles } from '../../../services/hosting/io/sealed-files.ts'
import { checkPlan } from '../../../services/hosting/kubernetes/cluster-plan.ts'
import {
  imageArchitecture,
  type Machine,
  misfit,
  type Needs,
  refuses,
} from '../../../services/hosting/placement.ts'
import {
  type FullService,
  parseSealedServices,
  publicPartOf,
  type SealedServices,
  sealingPurpose,
  servicesFile,
} from '../../../services/hosting/sealed-services.ts'
import { findEdges, type NetworkOptions, openChainFor } from '../../open-chain.ts'
import {
  createTerminal,
  durationText,
  printJson,
  printWarning,
  quiet,
  type Terminal,
} from '../../terminal.ts'
import { readLastLines } from '../logs.ts'
import { counted, type PublishingOptions, sessionOptions } from '../publication-options.ts'
import { refuseEarly } from '../refuse-early.ts'
import { readMachines } from './machines.ts'
import { packServices, unpackedService } from './pack-services.ts'
import { readProject } from './project.ts'
import { sealKey, sealVolumeKeys } from './volume-keys.ts'

interface DeployOptions extends PublishingOptions {
  near?: string
  engine?: EngineName
  dropVolumes: boolean
  dropSilentMachines: boolean
}

type Published = Application & { readonly states: ApplicationResponse['machines'] }

const pollMs = 300
const askMs = 3000

export async function appDeploy(file: string, name: string, options: DeployOptions): Promise<void> {
  const compose = await readProject(file)
  const { priceMaxInxt, countries, bytesPerS, hasPrivateImages } = compose
  // Building the images takes long, so an application that edges would refuse is refused first.
  const unbuilt = describe(compose, compose.services.map(unpackedService))
  await refuseEarly(options, 'publish', name)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  // Images of this machine run on machines of its kind.
  const architecture = compose.architecture ?? imageArchitecture(process.arch)
  const needs = { ...needsOf(unbuilt), priceMaxInxt, countries, bytesPerS, architecture }
  const all = await readMachines(network, needs, options.near, true)
  const before = await readBefore(network, name)
  const choice = new EngineChoice(before, options)
  const candidates = choice.allowed(withOwnRoom(all, before))
  chooseMachines(candidates, needs, compose)
  const folder = await mkdtemp(join(tmpdir(), 'inxt-app-'))
  try {
    const services = await packServices({ file, compose, architecture, before, folder, terminal })
    const described = describe(compose, services)
    const kept = before === undefined ? [] : volumesOf(before)
    const dropped = kept.filter(volume => !volumesOf(described).includes(volume))
    if (dropped.length > 0 && !options.dropVolumes)
      throw new Fault(
        'input/invalid',
        `the new version lacks the volumes ${dropped.join(', ')}, and would lose their data`,
        {
          hint: 'Keep their names, services and paths in the Compose file, or add --drop-volumes.',
        },
      )
    const hasVolumes = described.version === 2
    const { refusal, notes } = candidates.some(isCluster)
      ? await checkForCluster(folder, services)
      : { notes: [] }
    const allNeeds = { ...needs, hasVolumes }
    const fitting = chooseMachines(
      choice.narrow(candidates, allNeeds, hasVolumes, refusal),
      allNeeds,
      compose,
    )
    const chosen = hasVolumes ? withMajority(fitting) : fitting
    if (chosen.some(isCluster)) for (const note of notes) printWarning(note)
    const isInCluster = hasVolumes && isCluster(chosen[0]!)
    const machines = withData(isInCluster || choice.isMove ? undefined : before, chosen, options)
    if (hasVolumes && !isInCluster && machines.length < 3)
      printWarning(
        `with ${counted(machines.length, 'machine')} for its volumes, ${name} stops if the running one dies`,
      )
    const key = randomBytes(32)
    const sealed: SealedServices = { owner: await ownerOf(name, options), hasPrivateImages, services }
    await writeFile(join(folder, servicesFile), JSON.stringify(sealed))
    await sealFiles(folder, key, hasPrivateImages)
    const application = {
      ...described,
      machines,
      ...(isInCluster && { volumeEngine: 'kubernetes' as const }),
      serviceKeys: sealKey(key, machines, sealingPurpose(name)),
      ...(described.version === 2 && {
        volumeKeys: await sealVolumeKeys(name, network.suffix, {
          peers: machines,
          before:
            kept.length === 0 || before!.volumeEngine !== undefined ? undefined : (before!.volumeKeys ?? {}),
          hasEarlier: all.some(({ peer, engine }) => machines.includes(peer) && engine === undefined),
        }),
        volumeEpoch: volumeEpochAfter(choice.isMove ? undefined : before, options),
      }),
    }
    await publish(folder, name, application, options, network, terminal)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
  await finish(network, name, options, terminal)
}

/** Returns the public part, without machines. Fault bytes/malformed if machines would refuse the application. */
function describe(
  { count, countMax: most, entrance, waitForCopy }: ComposeApplication,
  services: readonly FullService[],
): Application {
  const application = parseApplication(
    JSON.stringify({
      version: volumesOf({ services }).length > 0 ? 2 : 1,
      build: randomUUID(),
      machines: [],
      count,
      countMax: most,
      entrance,
      waitForCopy,
      services: services.map(publicPartOf),
    }),
  )
  parseSealedServices(JSON.stringify({ services }), application)
  return application
}

async function checkForCluster(
  folder: string,
  services: readonly FullService[],
): Promise<{ notes: string[]; refusal?: Fault }> {
  try {
    return { notes: checkPlan({ services, copies: await readCopies(folder, services) }) }
  } catch (error) {
    if (!isFault(error, 'config/invalid')) throw error
    return { notes: [], refusal: error }
  }
}

/** Returns who owns the name once it is published. A deploy key publishes for somebody else. */
async function ownerOf(name: string, options: PublishingOptions): Promise<string> {
  await using chain = await openChainFor(options)
  const { owner, expiresAt } = await readName(chain.reader, chain.addresses, name)
  if (expiresAt > Date.now()) return owner
  return ((await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address).toLowerCase()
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
async function readBefore(network: Network, name: string): Promise<Published | undefined> {
  try {
    const { root, machines } = await readApplication(network, name)
    return { ...parseApplication(await readPublished(network, root)), states: machines }
  } catch (error) {
    if (isFault(error, 'name/invalid')) return undefined
    throw error
  }
}

/** A machine that runs the application has that room for its next version. */
function withOwnRoom(all: readonly Machine[], before: Published | undefined): Machine[] {
  return all.map(machine => {
    if (!before?.states.some(({ peer, state }) => peer === machine.peer && state === 'running'))
      return machine
    const { processors, memoryBytes } = needsOf(before)
    return { ...machine, cpu: machine.cpu + processors, memoryBytes: machine.memoryBytes + memoryBytes }
  })
}

/** The first three machines must have a majority for a lease, which edges of release 42b76520 do not grant. */
function withMajority(machines: readonly Machine[]): readonly Machine[] {
  const current = machines.filter(({ engine }) => engine !== undefined)
  return current.length === 1 ? current : [...new Set([...current, ...machines])]
}

/** Returns the peers. Those that have the volumes or a copy come first, also if they offer no room now. */
function withData(
  before: Published | undefined,
  chosen: readonly Machine[],
  { dropSilentMachines }: DeployOptions,
): string[] {
  const peers = chosen.map(({ peer }) => peer)
  if (before === undefined || volumesOf(before).length === 0) return peers
  const holders = before.states.filter(
    one => one.state === 'running' || (one.state === 'silent' && !dropSilentMachines) || one.snapshot,
  )
  return [...new Set([...holders.map(({ peer }) => peer), ...peers])].slice(0, 1 + sparesMax)
}

/** A higher epoch makes the first machines of the list the members, whichever ones the stored copies name. */
function volumeEpochAfter(before: Published | undefined, { dropSilentMachines }: DeployOptions): number {
  const epoch = before?.volumeEpoch ?? 0
  if (before?.version === 2 && !dropSilentMachines) return epoch
  // The date outranks the epochs of an application that was removed. Each election adds one.
  return Math.max(Date.now(), epoch + 1_000_000)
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
      const failed = machines.find(({ failedRoot }) => failedRoot === root)
      if (failed !== undefined) throw await failureOf(name, failed, options)
      const refusals = machines.filter(one => refuses(one, root))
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

/** Only the owner may read what the programs printed, so the machine does not put it into its public state. */
async function failureOf(
  name: string,
  { edge, why, state }: ApplicationResponse['machines'][number],
  options: PublishingOptions,
): Promise<Fault> {
  const lines = await readLastLines(name, options).then(
    all => all.flatMap(line => (line.edge === edge ? `  ${printableLines(line.text)}` : [])).slice(-20),
    (error: Error) => [`Its last lines cannot be read: ${error.message}`],
  )
  const hint =
    state === 'refused'
      ? 'Correct the cause, and deploy again.'
      : `The machines return to the previous version until their edges restart. To keep it: inxt rollback ${name}`
  return new Fault('app/failed', [`${name} did not start on ${edge}: ${why}`, ...lines].join('\n'), { hint })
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
  await refuseEarly(options, 'publish', name)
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

async function readPublished(network: Network, root: string): Promise<string> {
  await using chain = await openToRead(network)
  using reader = readBlocksFrom(network.edges, chain)
  const { get } = reader
  const found = await resolvePath(get, parseCid(root), applicationFile)
  if (found.kind !== 'file') throw new Fault('content/missing', `${root} contains no ${applicationFile}`)
  return (await buffer(readFileContent({ get, cid: found.cid }))).toString('utf8')
}

/** Fault input/invalid if the version `root` is an application that would not find the data of the published one. */
export async function refuseVolumeMove(network: Network, name: string, root: string): Promise<void> {
  const before = await readBefore(network, name).catch(withoutFault)
  const next = before && (await readPublished(network, root).then(parseApplication).catch(withoutFault))
  if (next === undefined || !areVolumesApart(before!, next)) return
  throw new Fault(
    'input/invalid',
    `that version of ${name} has its volumes elsewhere, without the newer data`,
    {
      hint: 'Deploy its Compose file instead, which keeps the present volumes.',
    },
  )
}
