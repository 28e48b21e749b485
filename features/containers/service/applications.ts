// Finds the application of a name: the published folder of the name contains its description.

import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../../base/fault.ts'
import { applicationFile } from '../../../edge/sites/applications.ts'
import type { HostedSites } from '../../../services/host.ts'
import type { SiteFiles } from '../../../services/site-files.ts'
import { type Application, applicationBytesMax, parseApplication } from './application.ts'

export interface PublishedApplication {
  /** CID of the published folder. */
  readonly root: string
  readonly application: Application
  /** Machines that joined the application after its deployment (standby-machines.ts). */
  readonly standbys?: readonly string[]
}

/**
 * Returns undefined for a name without an application. The signal is read only if the description must be loaded.
 * Faults: content/*, net/unreachable.
 */
export type FindApplication = (
  name: string,
  asker: { readonly signal: AbortSignal },
) => Promise<PublishedApplication | undefined>

const applicationsMax = 1000

/** Outside a private network, every service has limits, whatever its publisher wrote. */
export function createApplications(
  sites: Pick<HostedSites, 'rootOf'>,
  files: SiteFiles,
  isPrivateNetwork = false,
): FindApplication {
  const known = new LRUCache<string, Application | 'none'>({ max: applicationsMax })
  return async (name, asker) => {
    const root = sites.rootOf(name)
    if (root === undefined) return undefined
    let application = known.get(root)
    if (application === undefined) {
      application = await read(files, root, asker.signal)
      if (application !== 'none' && !isPrivateNetwork) application = withLimits(application)
      known.set(root, application)
    }
    return application === 'none' ? undefined : { root, application }
  }
}

/** Fault name/invalid, and those of `find`. */
export async function requireApplication(
  find: FindApplication,
  name: string,
  signal: AbortSignal,
): Promise<PublishedApplication> {
  const found = await find(name, { signal })
  if (found !== undefined) return found
  throw new Fault('name/invalid', `there is no application ${name}`, {
    meaning: 'The edge runs no application under this name.',
    hint: 'Check the name, or deploy the application first.',
  })
}

function withLimits(application: Application): Application {
  return { ...application, services: application.services.map(({ unlimited: _, ...service }) => service) }
}

async function read(files: SiteFiles, root: string, signal: AbortSignal): Promise<Application | 'none'> {
  try {
    const found = await files.read(
      root,
      applicationFile,
      { bytesMax: applicationBytesMax, filesMax: 1 },
      signal,
    )
    const bytes = found.get(applicationFile)
    return bytes === undefined ? 'none' : parseApplication(Buffer.from(bytes).toString('utf8'))
  } catch (error) {
    if (isFault(error, 'bytes/malformed') || isFault(error, 'bytes/too-large')) return 'none'
    throw error
  }
}
