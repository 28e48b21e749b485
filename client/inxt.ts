// The library behind the commands, for programs that publish to a network or read its state:
//   import { openNetwork, publish, status } from 'inxt'
// Nothing here prints or prompts; progress, passphrases and consent are callbacks (docs/publishing/library.md).

import { normalizeLabel } from '../registry-contract/names/normalize-label.ts'
import { readSiteKey, withEncryptedFolder } from './encryption/io/encrypted-folder.ts'
import { readerLinks } from './encryption/site-key.ts'
import { openNetwork as findNetwork } from './io/network-list.ts'
import type { Network } from './network-profile.ts'
import { createSteps } from './progress.ts'
import { prepareFolder } from './project/folder-request.ts'
import { Project } from './project/project.ts'
import { type Publication, type PublishRequest, publishFolder } from './publish/publish.ts'
import { withRegisteredEdges } from './registry-from-edges.ts'
import { type EdgeReport, edgeReports } from './status.ts'

export type { EdgeStatus } from '../base/api/edge.ts'
// biome-ignore lint/performance/noBarrelFile: the package's entry; its users catch Faults by their class.
export { Fault, type FaultCode } from '../base/fault.ts'
export type { Network, NetworkEdge } from './network-profile.ts'
export type { OnProgress, ProgressEvent } from './progress.ts'
export type { Publication } from './publish/publish.ts'
export type { EdgeReport } from './status.ts'

export interface PublishOptions
  extends Omit<PublishRequest, 'folder' | 'name' | 'siteKey' | 'generated' | 'omitted' | 'bundled'> {
  /** What edges cannot run is left out of a project of another host, instead of stopping the publication. */
  readonly skipUnsupported?: boolean
  /** Encrypts the site as `inxt publish --encrypt` does. The URLs of the result contain the key. */
  readonly encrypt?: boolean
}

/** Opens an added network by its name, or a profile, or a devnet's data folder. Throws Fault. */
export async function openNetwork(nameOrPath: string): Promise<Network> {
  return withRegisteredEdges(await findNetwork(nameOrPath))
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

/** The status of every edge of the network; `status` is undefined for an edge that does not answer. */
export function status(network: Network): Promise<EdgeReport[]> {
  return edgeReports(network)
}
