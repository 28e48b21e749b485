// `inxt app deploy`: runs an application from a Compose file on machines of the network.
//
// The description and the images are published under the name as a site is, so the name's owner decides about them, and
// they travel by hash. The chosen machines read them from there.

import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ApplicationResponse, EngineName } from '../../../base/api/hosting.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import { printableLines } from '../../../base/text/printable-text.ts'
import {
  type Published,
  readApplication,
  readBefore,
  urlOf,
} from '../../../client/applications/read-application.ts'
import type { Network } from '../../../client/network-profile.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import {
  type Application,
  applicationFile,
  needsOf,
  parseApplication,
  sparesMax,
  volumesOf,
} from '../../../services/hosting/application.ts'
import type { ComposeApplication } from '../../../services/hosting/compose/compose-file.ts'
import { EngineChoice, isCluster } from '../../../services/hosting/engine-choice.ts'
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
import { findEdges, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, printWarning, quiet, type Terminal } from '../../terminal.ts'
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

const pollMs = 300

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
export async function finish(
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
