// Publishes a folder as `inxt publish` does with a folder that needs no build.

import { Fault } from '../../base/fault.ts'
import { refuseEmpty } from '../operations/optional-lists.ts'
import { createSteps } from '../operations/progress.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { environmentOf, prepareFolder } from '../project/folder-request.ts'
import { gitSource } from '../project/git-source.ts'
import { Project } from '../project/project.ts'
import type { PublicationPlan } from './dry-run.ts'
import type { ImportOptions } from './import-site.ts'
import {
  type PreparedSite,
  type PublishedPreview,
  planPrepared,
  previewPrepared,
  publishPrepared,
  type SiteChoices,
} from './prepared-site.ts'
import { type Publication, type PublishRequest, publishFolder } from './publish.ts'

export interface PublishOptions
  extends Omit<
      PublishRequest,
      | 'folder'
      | 'name'
      | 'siteKey'
      | 'generated'
      | 'omitted'
      | 'bundled'
      | 'liveBeforeBuild'
      | 'startedAt'
      | 'flaws'
      | 'lostProtections'
      | 'unreadRules'
      | 'siteEnvironment'
    >,
    SiteChoices {
  /** Skip features of another host's project that edges cannot run, instead of failing the publication. */
  readonly skipUnsupported?: boolean
}

/** Publishes a folder under a name, and returns when every live edge answers with the new content. Throws Fault. */
export async function publish(folder: string, name: string, options: PublishOptions): Promise<Publication> {
  return publishPrepared(await prepare(folder, name, options))
}

/** Publishes a folder under addresses of its own. The site stays as it is until `promote`. Faults as `publish`. */
export async function publishPreview(
  folder: string,
  name: string,
  options: PublishOptions,
): Promise<PublishedPreview> {
  return previewPrepared(await prepare(folder, name, options, true))
}

/** Returns what `publish` would change and cost. Uploads and sends nothing. Faults as `publish`. */
export async function planPublish(
  folder: string,
  name: string,
  options: PublishOptions,
): Promise<PublicationPlan> {
  return planPrepared(await prepare(folder, name, options), false)
}

/** Publishes a CAR file or `ipfs://CID`, and keeps its CID. Faults as `publish`. */
export async function publishFromIpfs(
  source: string,
  name: string,
  options: SignedRequest & ImportOptions,
): Promise<Publication> {
  // Programs share their options between calls, whatever the types say.
  const { encrypt, readerPassphraseFile } = options as SiteChoices
  if (encrypt || readerPassphraseFile !== undefined)
    throw new Fault('input/invalid', 'Encryption would change the CID: publish the folder.')
  if (!options.router?.length) refuseEmpty('gateway', options.gateway, 'the public sources')
  if (!options.gateway?.length) refuseEmpty('router', options.router, 'the public sources')
  const { importFromIpfs } = await import('./import-site.ts')
  await using stack = new AsyncDisposableStack()
  const imported = await importFromIpfs(
    source,
    options,
    options.network,
    createSteps(options.onProgress),
    stack,
  )
  return await publishFolder({ ...options, folder: source, name, imported })
}

async function prepare(
  folder: string,
  name: string,
  options: PublishOptions,
  isPreview = false,
): Promise<PreparedSite> {
  const project = await Project.around(folder, { isPreview })
  const { notes, ...site } = await prepareFolder(project, folder, options)
  const steps = createSteps(options.onProgress)
  for (const note of notes) await steps.note(note)
  const builtFor = isPreview && project?.isWorker ? environmentOf(project) : undefined
  const repository = options.repository ?? project?.root ?? folder
  const isKnown = options.encrypt || options.source?.commit !== undefined
  const { commit, isModified } = isKnown ? {} : await gitSource(repository)
  const source = commit ? { ...(isModified && { isModified }), ...options.source, commit } : options.source
  return { ...site, ...options, repository, source, name, builtFor, onNote: note => void steps.note(note) }
}
