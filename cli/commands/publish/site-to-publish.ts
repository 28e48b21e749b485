// What `inxt publish` publishes: finds the folder and the name, and builds the project.

import { existsSync, statSync } from 'node:fs'
import { utf8 } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readRights } from '../../../client/access/rights.ts'
import { liveContenthash } from '../../../client/gate/live-site.ts'
import { findEdges, findNetwork, walletFileOf } from '../../../client/io/find-network.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { environmentOf, prepareFolder } from '../../../client/project/folder-request.ts'
import { gitSource } from '../../../client/project/git-source.ts'
import { type Project, requireSupported } from '../../../client/project/project.ts'
import { environmentLabel, mainLabel } from '../../../client/project/read-project.ts'
import type { ImportOptions } from '../../../client/publish/import-site.ts'
import { browserUrl, siteUrls } from '../../../client/publish/site-urls.ts'
import { branchHost } from '../../../client/publish/version-notes.ts'
import { smokeTestFile } from '../../../edge/sites/smoke-test-paths.ts'
import { messageLengthMax } from '../../../registry-contract/signed/noted-versions.ts'
import { printBuildNote } from '../../build-note.ts'
import type { PendingBuild } from '../../pending-build.ts'
import { noteSkippedBuild, type OpenedProject, openProject } from '../../project.ts'
import { exceptionsOf } from './gate-options.ts'
import type { PublishingOptions } from './publication-options.ts'

export interface PublishOptions extends PublishingOptions, ImportOptions {
  include: string[]
  allow?: string[]
  skipUnsupported: boolean
  hidden: boolean
  preview: boolean
  production?: boolean
  dryRun: boolean
  build: boolean
  encrypt: boolean
  newKey: boolean
  readerPassphraseFile?: string
  publicCode: boolean
  publicValue: string[]
  message?: string
  branch?: string
  env?: string
}

/** The names of ENS belong to another registry, which this command does not change. Fault input/invalid. */
function refuseEnsName(folder: string | undefined, name: string | undefined): void {
  const isEns = (text = ''): boolean => /^[^/\\:]+\.eth$/i.test(text)
  const ens = isEns(name) ? name : isEns(folder) && !existsSync(folder!) ? folder : undefined
  if (ens === undefined) return
  throw new Fault('input/invalid', `${ens} is an ENS name`, {
    meaning: 'This command publishes a folder under a name of the network.',
    hint:
      `Run \`inxt publish FOLDER NAME --verbose\`, and set the content hash of ${ens} to ipfs:// and the CID ` +
      `that it prints. To serve what ${ens} shows now, run \`inxt follow NAME ${ens}\`.`,
  })
}

/** Whether the argument names a CAR file or content on IPFS. A folder is a folder, whatever its name. */
export function isImport(typed = ''): boolean {
  const pattern =
    /^(ip[fn]s:\/\/|(https?:\/\/[^/]+)?\/ip[fn]s\/|https?:\/\/[^/.]+\.ip[fn]s\.|(Qm\w{44}|baf\w{50,})(\/|$))|\.car$/i
  return pattern.test(typed) && !(existsSync(typed) && statSync(typed).isDirectory())
}

/** Without a folder, the project in the working folder is built and published. */
export async function siteOf(
  typedFolder: string | undefined,
  typedName: string | undefined,
  options: PublishOptions,
  pending: PendingBuild,
) {
  const { message, branch, skipUnsupported } = options
  refuseEnsName(typedFolder, typedName)
  if (message !== undefined && (message.length > messageLengthMax || /\p{Cc}/u.test(message)))
    throw new Fault('input/invalid', `--message takes one line of at most ${messageLengthMax} characters`)
  const typedSource = { ...(branch && { branch }), ...(message && { message }) }
  if (isImport(typedFolder)) {
    if (options.encrypt)
      throw new Fault('input/invalid', '--encrypt would change the CID: publish the folder')
    const name = await environmentLabel(typedName, options.preview ? undefined : options.env)
    return {
      folder: typedFolder!,
      name,
      allow: await exceptionsOf(name, options.allow),
      first: undefined,
      builtFor: undefined,
      encrypt: false,
      notes: [],
      source: typedSource,
    }
  }
  const opened = await openProject(typedFolder, 'Name it with the site: inxt publish ./site mysite', {
    env: options.env,
    isPreview: options.preview,
    branch,
  })
  const { file, project, folder, build } = opened
  if (options.build) await noteSkippedBuild(opened, typedFolder !== undefined)
  const first =
    project && opened.isGuessed
      ? await (await import('./first-publication.ts')).FirstPublication.begin(project, options)
      : undefined
  const main = first?.name ?? (await mainLabel(typedName))
  const name = first || options.preview ? main : await environmentLabel(typedName, options.env)
  if (name !== main)
    printBuildNote(
      `the environment ${options.env} goes to the site ${name}, which has its own data and secrets`,
    )
  const isOfProject = async () => file.name === undefined || main === (await mainLabel(undefined))
  const encrypt = options.encrypt || (file.encrypt === true && (await isOfProject()))
  const namedPaths = file.smokeTest?.length && !encrypt && (await isOfProject()) ? file.smokeTest : undefined
  const site = options.build &&
    build &&
    project && { name, encrypt, project, build, pending, url: name === main ? file.url : undefined }
  const isBuilt = site ? dependsOnAddress(site.project) : project?.isWorker
  if (project && isBuilt && !skipUnsupported) requireSupported(await project.refusals())
  const allow = await exceptionsOf(main, options.allow)
  const goesLive = !options.preview && !options.dryRun
  const buildStartedAt = site ? Date.now() : undefined
  const startedAt = Date.now()
  const [liveBeforeBuild, built] = await Promise.all([
    // A network that does not answer is reported after the build.
    site && goesLive ? readLive(name, options).catch(withoutFault) : undefined,
    site ? buildFor(site, options) : undefined,
  ])
  const repository = project?.root ?? folder!
  // Somebody may have registered the name during the build.
  await first?.requireUnused()
  const [prepared, git] = await Promise.all([
    prepareFolder(project, folder, { skipUnsupported, encrypt }),
    // Everybody can read the name of a branch.
    encrypt ? {} : gitSource(repository),
  ])
  const missingRules =
    name === main ? [] : await (await import('./environment-site.ts')).findMissingRules(main, name, options)
  return {
    ...prepared,
    lostProtections: [...(prepared.lostProtections ?? []), ...missingRules],
    siteEnvironment: name !== main ? options.env : (await isOfProject()) ? file.env : undefined,
    ...(namedPaths && {
      generated: new Map(prepared.generated).set(smokeTestFile, utf8(`${namedPaths.join('\n')}\n`)),
    }),
    name,
    first,
    encrypt,
    allow,
    repository,
    liveBeforeBuild,
    startedAt,
    buildStartedAt,
    ignore: file.ignore ?? [],
    publicValues: [...(file.publicValues ?? []), ...options.publicValue],
    source: { ...git, ...built?.source, ...typedSource },
    builtFor: project && isBuilt && options.preview ? environmentOf(project) : undefined,
  }
}

async function readLive(name: string, options: PublishOptions): Promise<string> {
  const network = await findEdges(options)
  await using chain = await openToRead({ ...network, walletFile: walletFileOf(options, network) })
  return liveContenthash(await readRights(chain, name))
}

function dependsOnAddress(project: Project): boolean {
  return project.hasHost || project.addressedGenerator?.takesHost === true
}

interface SiteBuild {
  readonly name: string
  readonly encrypt: boolean
  readonly project: Project
  readonly build: NonNullable<OpenedProject['build']>
  readonly pending: PendingBuild
  /** `url` of the project file, if it is that of this site. */
  readonly url: string | undefined
}

/** Only the address of its branch is known before a preview is built, so it gets a branch if it has none. */
async function buildFor(
  { name, encrypt, project, build, pending, url = 'auto' }: SiteBuild,
  options: PublishOptions,
) {
  if (!project.hasHost && project.addressedGenerator === undefined)
    return void (await build(undefined, pending))
  const [network, git] = await Promise.all([findNetwork(options), gitSource(project.root)])
  const urlOf = (host: string): string =>
    new URL(browserUrl(siteUrls(host, network.edges), network) ?? `https://${host}`).origin
  const siteUrl = url === 'auto' ? urlOf(`${name}.${network.suffix}`) : new URL(url).origin
  const branch = options.branch || (encrypt ? undefined : git.branch) || 'preview'
  const host = options.preview ? branchHost(branch, name, network.suffix) : undefined
  await build(
    {
      ...git,
      ...(options.branch && { branch }),
      siteUrl,
      url: host === undefined ? siteUrl : urlOf(host),
    },
    pending,
  )
  return options.preview && dependsOnAddress(project) ? { source: { branch } } : undefined
}
