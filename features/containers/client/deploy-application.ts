// Runs the application of a Compose file on machines of the network.
//
// The description and the images are published under the name as a site is, so the name's owner decides about them, and
// they travel by hash. The chosen machines read them from there. Building images takes long, so everything that can be
// refused without them is refused first.

import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { Fault, isFault } from '../../../base/fault.ts'
import { refuseEarly } from '../../../client/access/refuse-early.ts'
import { type GateOptions, passGate } from '../../../client/gate/gate.ts'
import { flawOf } from '../../../client/gate/lost-protection.ts'
import { addressesOf } from '../../../client/network/network-profile.ts'
import { createSteps } from '../../../client/operations/progress.ts'
import { labelOf } from '../../../client/operations/signed-request.ts'
import { publishRuleFiles, writeFiles } from '../../../client/proxy/publish-rule-files.ts'
import { openChainOf, type SessionOptions } from '../../../client/publish/publication-session.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { planTrust } from '../../../client/trust/require-trust.ts'
import { applicationFile } from '../../../edge/sites/applications.ts'
import { proxyFileName } from '../../../edge/sites/proxy-file.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import type { EngineName } from '../api.ts'
import {
  type Application,
  needsOf,
  parseApplication,
  resources,
  versionOf,
  volumesOf,
} from '../service/application.ts'
import { EngineChoice, isCluster } from '../service/engine-choice.ts'
import { readCopies } from '../service/io/read-copies.ts'
import { sealFiles } from '../service/io/sealed-files.ts'
import { checkPlan } from '../service/kubernetes/cluster-plan.ts'
import { overlapsAfter } from '../service/overlapping-services.ts'
import { imageArchitecture, type Machine, type Needs } from '../service/placement.ts'
import {
  type FullService,
  formatSealedServices,
  parseSealedServices,
  publicPartOf,
  sealingPurpose,
  servicesFile,
} from '../service/sealed-services.ts'
import { type AppIngressSite, findIngressSites, hasAccessRules, siteFilesOf } from './application-sites.ts'
import { awaitApplication, type RunningApplication } from './await-application.ts'
import {
  chooseMachines,
  findMachines,
  machinesText,
  requireTrustedHolders,
  trustedMachines,
  volumeEpochAfter,
  withData,
  withMajority,
  withOwnRoom,
  withRunningFirst,
} from './choose-machines.ts'
import { findImageSecrets } from './image-secrets.ts'
import { sealKey } from './machine-keys.ts'
import { limitNotes, type Terms, termsOf, withTerms } from './machine-terms.ts'
import { findFolderVolumes } from './mounted-folders.ts'
import { packServices, unpackedService } from './pack-services.ts'
import { type Project, withImageDefault } from './project.ts'
import { type Published, readBefore, urlOf } from './read-application.ts'

export interface DeployRequest extends SessionOptions, Pick<GateOptions, 'allow' | 'askToAllow'> {
  /** The result of `readProject`. */
  readonly project: Project
  /** The name of the application. */
  readonly site: string
  /** Site whose storing edges the machines should be near. */
  readonly near?: string | undefined
  readonly engine?: EngineName
  /** Allow the new version to omit volumes of the running one. */
  readonly dropVolumes?: boolean | undefined
  /** Abandon unreachable machines, and any data that only they have. */
  readonly dropSilentMachines?: boolean | undefined
  /** Called immediately with each warning and note, even if the deployment later fails. Omits those of `project`. */
  readonly onRemark?: (kind: 'warning' | 'note', text: string) => void
}

export interface DeployedApplication extends RunningApplication {
  /** The main ingress is first, with an empty name. If it names no service, any service may listen at its port. */
  readonly entrances: readonly {
    readonly name: string
    readonly service: string | undefined
    readonly port: number
    readonly url: string
  }[]
  /** The warnings about the Compose file and about the deployment. */
  readonly warnings: readonly string[]
  /** The limits and settings that apply. */
  readonly notes: readonly string[]
}

/**
 * Builds the images of a project, and waits until machines run it. Faults: config/invalid, input/invalid, build/failed,
 * tool/missing, app/failed, and those of `publish`.
 */
export async function deployApplication(request: DeployRequest): Promise<DeployedApplication> {
  const { network } = request
  const project = withImageDefault(request.project, await addressesOf(network))
  const name = await labelOf(request.site)
  checkProject(project, name)
  await refuseEarly(request, 'publish', name)
  await using chain = await openChainOf(request, network.edges)
  const { keys: trusted, isNew } = await planTrust(chain, request, name)
  // The publication stores a new list, once the name is registered.
  const named = {
    ...request,
    project,
    written: request.project,
    name,
    trusted,
    edges: isNew ? trusted?.join() : request.edges,
  }
  const deployed = await new Deployment(named, await readBefore(network, name)).run()
  return { ...deployed, warnings: [...project.compose.notes, ...deployed.warnings] }
}

/** Refuses a project that machines would refuse. It needs no network. Fault config/invalid. */
export function checkProject(project: Project, name: string): void {
  describe(project, name, project.compose.services.map(unpackedService))
}

interface NamedRequest extends DeployRequest {
  readonly name: string
  /** The project without the network's defaults. Only its own `private-images` permits secret files in images. */
  readonly written: Project
  /** On an open network, the keys of the edges that may run the application. */
  readonly trusted: readonly string[] | undefined
}

interface Offers {
  readonly all: readonly Machine[]
  readonly needs: Needs & { readonly architecture: string }
  readonly terms: Terms
}

class Deployment {
  readonly #request: NamedRequest
  readonly #before: Published | undefined
  readonly #choice: EngineChoice
  readonly #remarks = { warning: [] as string[], note: [] as string[] }

  constructor(request: NamedRequest, before: Published | undefined) {
    this.#request = request
    this.#before = before
    this.#choice = new EngineChoice(before, request)
  }

  async run(): Promise<DeployedApplication> {
    const request = this.#request
    const { project, name, network } = request
    await passGate((project.compose.lostIsolation ?? []).map(flawOf), request)
    const folderVolumes = await findFolderVolumes(project, this.#before)
    const offers = await this.#findOffers()
    const { owner, sites } = await this.#readNames()
    await using temporary = await mkdtempDisposable(join(tmpdir(), 'inxt-app-'))
    const folder = temporary.path
    const packed = await packServices({
      ...project,
      architecture: offers.needs.architecture,
      folderVolumes,
      folder,
      steps: createSteps(request.onProgress),
      warn: text => this.#remark('warning', text),
    })
    await this.#checkImages(folder, packed)
    const services = packed.map(service => withTerms(service, offers.terms))
    const described = describe(project, name, services)
    this.#refuseLostVolumes(described)
    const chosen = await this.#choose(offers, folder, services)
    this.#remarkOn(described, services, chosen, sites)
    const application = await this.#seal(folder, { described, services, owner }, chosen)
    await this.#publish(folder, application, sites)
    const start = { startMs: startMsOf(services), isFirst: this.#before === undefined }
    const running = await awaitApplication(request, name, start)
    const [front, ...others] = services.filter(({ isEntrance }) => isEntrance)
    const service = others.length === 0 ? front?.name : undefined
    const entrances = [
      { name: '', service, port: described.entrance.port, url: running.url },
      ...sites.map(({ name, service, port, site }) => ({ name, service, port, url: urlOf(network, site) })),
    ]
    return { ...running, entrances, warnings: this.#remarks.warning, notes: this.#remarks.note }
  }

  #remark(kind: 'warning' | 'note', text: string): void {
    this.#remarks[kind].push(text)
    this.#request.onRemark?.(kind, text)
  }

  /** What the services need depends on whether the machines let them run without limits. */
  async #findOffers(): Promise<Offers> {
    const { project, network, near } = this.#request
    const { compose } = project
    const isPrivate = isPrivateNetwork(await addressesOf(network))
    const { priceMaxInxt, countries, bytesPerS } = compose
    // Locally built images need machines with the same architecture.
    const architecture = compose.architecture ?? imageArchitecture(process.arch)
    const needsWith = (terms: Terms) => {
      const services = compose.services.map(service => withTerms(unpackedService(service), terms))
      return { ...needsOf({ services }), priceMaxInxt, countries, bytesPerS, architecture }
    }
    const least = needsWith({ unlimited: isPrivate ? resources : [] })
    const all = trustedMachines(await findMachines(network, least, near, isPrivate), this.#request)
    const candidates = this.#candidates(all)
    const machines = chooseMachines(candidates, least, compose)
    const terms = termsOf(machines, compose)
    const needs = needsWith(terms)
    chooseMachines(candidates, needs, compose)
    return { all, needs, terms }
  }

  #candidates(all: readonly Machine[]): Machine[] {
    const sorted = this.#request.near === undefined ? withRunningFirst(all, this.#before) : all
    return this.#choice.allowed(withOwnRoom(sorted, this.#before))
  }

  /** `owner` owns the name once it is published. A deploy key publishes for somebody else. */
  async #readNames(): Promise<{ owner: string; sites: readonly AppIngressSite[] }> {
    const { name, network, project } = this.#request
    await using chain = await openChainOf(this.#request, network.edges)
    const record = await readName(chain.reader, chain.addresses, name)
    const isOwned = record.expiresAt > Date.now()
    const entrances = project.compose.furtherEntrances
    if (isOwned && entrances.length === 0) return { owner: record.owner, sites: [] }
    const address = (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
    const account = address.toLowerCase()
    const owner = isOwned ? record.owner : account
    return { owner, sites: await findIngressSites(network, chain, { name, owner, account }, entrances) }
  }

  /** The images of a private network need a key, so an application that runs there is stopped only for `.env`. */
  async #checkImages(folder: string, services: readonly FullService[]): Promise<void> {
    const request = this.#request
    const mayGoOn = this.#before !== undefined && isPrivateNetwork(await addressesOf(request.network))
    const findings = (await findImageSecrets(request.written, folder, services)).map(finding => ({
      ...finding,
      isWarning: mayGoOn && !finding.paths?.some(path => basename(path) === '.env'),
    }))
    await passGate(findings, { ...request, onWarning: text => this.#remark('warning', text) })
  }

  #refuseLostVolumes(described: Application): void {
    const kept = this.#before === undefined ? [] : volumesOf(this.#before)
    const dropped = kept.filter(volume => !volumesOf(described).includes(volume))
    if (dropped.length === 0 || this.#request.dropVolumes) return
    const what = `the new version lacks the volumes ${dropped.join(', ')}, and would lose their data`
    throw new Fault('input/invalid', what, {
      hint: 'Keep their names, services and paths in the Compose file, or add --drop-volumes.',
    })
  }

  async #choose(
    { all, needs }: Offers,
    folder: string,
    services: FullService[],
  ): Promise<readonly Machine[]> {
    const { compose } = this.#request.project
    const candidates = this.#candidates(all)
    const hasVolumes = volumesOf({ services }).length > 0
    const allNeeds = { ...needs, hasVolumes }
    const { refusal, notes } = candidates.some(isCluster)
      ? await checkForCluster(folder, services, compose.furtherEntrances.length)
      : { notes: [] }
    const narrowed = this.#choice.narrow(candidates, allNeeds, hasVolumes, refusal)
    const fitting = chooseMachines(narrowed, allNeeds, compose)
    if (fitting.some(isCluster)) for (const note of notes) this.#remark('warning', note)
    return hasVolumes ? withMajority(fitting) : fitting
  }

  #remarkOn(
    { isGuarded }: Application,
    services: readonly FullService[],
    machines: readonly Machine[],
    sites: readonly AppIngressSite[],
  ): void {
    const { project, name } = this.#request
    for (const note of limitNotes(project.compose, services, machines)) this.#remark('note', note)
    const awaited = services.flatMap(({ waitsFor }) => waitsFor)
    const isTask = (one: FullService): boolean =>
      awaited.some(({ service, until }) => service === one.name && until === 'service_completed_successfully')
    const once = services.filter(one => one.restart === 'no' && !isTask(one)).map(({ name }) => name)
    if (once.length > 0)
      this.#remark(
        'note',
        `${once.join(', ')}: without "restart", a service stays down after a crash, as in Compose`,
      )
    if (project.proxyText !== undefined) this.#remark('note', `${name} has the settings of ${proxyFileName}`)
    for (const { site } of isGuarded ? sites : [])
      if (!project.compose.callers?.includes(site))
        this.#remark(
          'warning',
          `${site} lacks the rules of ${name}, and is closed if these protect that whole site: ` +
            `run \`inxt proxy ${site} --rules FILE\`, or list it in x-inxt.callers to keep it open`,
        )
  }

  /** Encrypts the private files in `folder` for the machines, and returns the whole public part. */
  async #seal(
    folder: string,
    { described, services, owner }: { described: Application; services: FullService[]; owner: string },
    chosen: readonly Machine[],
  ): Promise<Application> {
    const { name, project, dropSilentMachines = false } = this.#request
    const { hasPrivateImages = false } = project.compose
    const before = this.#before
    const hasVolumes = volumesOf(described).length > 0
    const continued = this.#choice.isMove ? undefined : before
    const isInCluster = hasVolumes && isCluster(chosen[0]!)
    const machines = withData(isInCluster ? undefined : continued, chosen, dropSilentMachines)
    requireTrustedHolders(machines, this.#request)
    if (hasVolumes && !isInCluster && machines.length < 3)
      this.#remark(
        'warning',
        `with ${machinesText(machines.length)} for its volumes, ${name} stops if the running one dies`,
      )
    const key = randomBytes(32)
    await writeFile(join(folder, servicesFile), formatSealedServices({ owner, hasPrivateImages, services }))
    await sealFiles(folder, key, hasPrivateImages)
    return {
      ...described,
      overlaps: overlapsAfter(before, project.compose.overlaps),
      machines,
      ...(isInCluster && { volumeEngine: 'kubernetes' as const }),
      serviceKeys: sealKey(key, machines, sealingPurpose(name)),
      ...(hasVolumes && { volumeEpoch: volumeEpochAfter(continued, dropSilentMachines) }),
    }
  }

  async #publish(folder: string, application: Application, sites: readonly AppIngressSite[]): Promise<void> {
    const request = this.#request
    const text = JSON.stringify(application)
    parseApplication(text)
    await writeFiles(
      folder,
      new Map(siteFilesOf(request.name, request.project.proxyText)).set(applicationFile, text),
    )
    const [skipped] = (await publishFolder({ ...request, folder, isTemporary: true })).skipped
    if (skipped !== undefined)
      throw new Fault('config/invalid', `${skipped.path} of an image cannot be published`)
    // The application may still be starting, so a smoke test would fail.
    for (const { site, files } of sites)
      if (files) await publishRuleFiles(files, { ...request, name: site, skipTrial: true })
  }
}

/** Returns the public part, without machines. */
function describe(
  { compose, proxyText }: Project,
  name: string,
  services: readonly FullService[],
): Application {
  const { count, countMax, countries, entrance, furtherEntrances, waitForCopy } = compose
  const parts = {
    services: services.map(publicPartOf),
    callers: compose.callers,
    ...(furtherEntrances.length > 0 && { furtherEntrances }),
    ...(hasAccessRules(name, proxyText) && { isGuarded: true }),
  }
  const common = { build: randomUUID(), machines: [], count, countMax, countries, entrance, waitForCopy }
  const text = JSON.stringify({ version: versionOf(parts), ...common, ...parts })
  try {
    const application = parseApplication(text)
    parseSealedServices(JSON.stringify({ services }), application)
    return application
  } catch (error) {
    if (!isFault(error, 'bytes/malformed')) throw error
    // The owner has never seen the published files that the beginning of the message names.
    throw new Fault('config/invalid', error.message.replace(/^.*?: /, 'the application cannot run: '), {
      hint: 'Correct the Compose file. docs/features/containers.md lists its limits.',
    })
  }
}

async function checkForCluster(
  folder: string,
  services: readonly FullService[],
  furtherEntrances: number,
): Promise<{ notes: string[]; refusal?: Fault }> {
  if (furtherEntrances > 0)
    return { notes: [], refusal: new Fault('config/invalid', 'x-inxt.entrances: a cluster has one ingress') }
  try {
    return { notes: checkPlan({ services, copies: await readCopies(folder, services) }) }
  } catch (error) {
    if (!isFault(error, 'config/invalid')) throw error
    return { notes: [], refusal: error }
  }
}

/** Each service may wait for the one before, and is unhealthy only after its start period and all its retries. */
export function startMsOf(services: readonly Pick<FullService, 'health'>[]): number {
  const checks = services.flatMap(({ health }) => health ?? [])
  return checks.reduce((sum, { startMs, retries, intervalMs }) => sum + startMs + retries * intervalMs, 0)
}
