// Publishes a folder as `inxt publish` does with a folder that needs no build.

import { normalizeLabel } from '../../registry-contract/names/normalize-label.ts'
import { readSiteKey, withEncryptedFolder } from '../encryption/io/encrypted-folder.ts'
import { readerLinks } from '../encryption/site-key.ts'
import { createSteps } from '../progress.ts'
import { prepareFolder } from '../project/folder-request.ts'
import { Project } from '../project/project.ts'
import { type Publication, type PublishRequest, publishFolder } from './publish.ts'

export interface PublishOptions
  extends Omit<PublishRequest, 'folder' | 'name' | 'siteKey' | 'generated' | 'omitted' | 'bundled'> {
  /** What edges cannot run is left out of a project of another host, instead of stopping the publication. */
  readonly skipUnsupported?: boolean
  /** Encrypts the site as `inxt publish --encrypt` does. The URLs of the result contain the key. */
  readonly encrypt?: boolean
}

/** Publishes a folder under a name, and returns when every live edge answers with the new content. Throws Fault. */
export async function publish(folder: string, name: string, options: PublishOptions): Promise<Publication> {
  const { notes, ...site } = await prepareFolder(await Project.around(folder), folder, options)
  const steps = createSteps(options.onProgress)
  for (const note of notes) await steps.note(note)
  const request = { ...site, ...options, name }
  if (!options.encrypt) return publishFolder(request)
  const { label } = await normalizeLabel(name)
  const key = await readSiteKey(`${label}.${options.network.suffix}`, undefined, options.newKey)
  const published = await withEncryptedFolder(request, key, async (encrypted, ignoredRules) => {
    for (const note of ignoredRules) await steps.note(note)
    return publishFolder(encrypted)
  })
  return { ...published, urls: readerLinks(published.urls, key) }
}
