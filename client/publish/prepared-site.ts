// Publishes, previews or plans a site whose files are ready: encrypted on request, and otherwise with its migrations.

import { Fault } from '../../base/fault.ts'
import * as features from '../../features/publishing.ts'
import { readerLinks } from '../encryption/site-key.ts'
import { rememberPreview } from '../io/preview-list.ts'
import { labelOf } from '../operations/signed-request.ts'
import type { DataChanges } from './data-changes.ts'
import { type PublicationPlan, planPublication } from './dry-run.ts'
import { type Preview, previewFolder } from './preview.ts'
import { type Publication, type PublishRequest, publishFolder } from './publish.ts'

interface PublishingParts {
  /** Applies the migrations of the site's databases while `publish` runs. */
  withMigrations?<Result>(
    request: PublishRequest,
    options: { readonly isPreview: boolean; readonly onNote: (note: string) => void },
    publish: (request: PublishRequest, changes: DataChanges) => Promise<Result>,
  ): Promise<Result>
}

const { withMigrations }: PublishingParts = features

export interface SiteChoices {
  /** Encrypts the site as `inxt publish --encrypt` does. The URLs of the result contain the key. */
  readonly encrypt?: boolean
  /** File with the passphrase from which an encrypted site's key is derived. */
  readonly readerPassphraseFile?: string | undefined
}

export interface PreparedSite extends PublishRequest, SiteChoices {
  readonly onNote: (note: string) => void
  /** Set it if the transaction is only printed, because the version may never go live. */
  readonly skipsMigrations?: boolean
  /** Environment whose values the preview's build used. */
  readonly builtFor?: string | undefined
}

export interface PublishedPreview extends Preview {
  /** Like `branchUrls`, but with the key of an encrypted site. */
  readonly branchLinks: readonly string[]
}

export function publishPrepared(site: PreparedSite): Promise<Publication> {
  return withFinalFolder(site, false, async (request, changes) => {
    const published = await publishFolder(request, changes)
    return { ...published, urls: readerLinks(published.urls, request.siteKey) }
  })
}

export function previewPrepared(site: PreparedSite): Promise<PublishedPreview> {
  return withFinalFolder(site, true, async request => {
    const { network, siteKey } = request
    const preview = await previewFolder(request)
    const { name, cid } = preview
    await rememberPreview({
      suffix: network.suffix,
      name,
      cid,
      publishedAt: Date.now(),
      builtFor: site.builtFor,
    })
    const urls = readerLinks(preview.urls, siteKey)
    return {
      ...preview,
      urls,
      ...(siteKey && { url: urls[0]! }),
      branchLinks: readerLinks(preview.branchUrls, siteKey),
    }
  })
}

export function planPrepared(site: PreparedSite, isPreview: boolean): Promise<PublicationPlan> {
  return withFinalFolder(site, isPreview, request =>
    planPublication({ ...request, findsRemovedPages: true }, !isPreview),
  )
}

/** Throws `input/invalid` if a site would be public although an option asks for a key, or the other way round. */
export function requireClearChoice(site: SiteChoices & Pick<PublishRequest, 'newKey' | 'makePublic'>): void {
  if (site.encrypt && site.makePublic) throw new Fault('input/invalid', '--make-public contradicts --encrypt')
  if (site.encrypt || !(site.newKey || site.readerPassphraseFile !== undefined)) return
  const option = site.newKey ? '--new-key' : '--reader-passphrase-file'
  throw new Fault('input/invalid', `${option} is only for sites with --encrypt`)
}

async function withFinalFolder<Result>(
  site: PreparedSite,
  isPreview: boolean,
  run: (request: PublishRequest, changes?: DataChanges) => Promise<Result>,
): Promise<Result> {
  const { onNote } = site
  requireClearChoice(site)
  if (!site.encrypt)
    return site.skipsMigrations || site.imported || withMigrations === undefined
      ? run(site)
      : withMigrations(site, { isPreview, onNote }, run)
  const { readSiteKey, withEncryptedFolder } = await import('../encryption/io/encrypted-folder.ts')
  const host = `${await labelOf(site.name)}.${site.network.suffix}`
  const key = await readSiteKey(host, site.readerPassphraseFile, site.newKey)
  return withEncryptedFolder(site, key, (encrypted, notes) => {
    for (const note of notes) onNote(note)
    return run(encrypted)
  })
}
