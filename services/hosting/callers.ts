// Decides which sites and applications may send requests to an application.
//
// A forwarded request skips the access rules of the ingress's own site. Belonging to the same team is not enough for
// that, because keys and members can be limited to single sites.

import { LRUCache } from 'lru-cache'
import { fileText } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'
import type { HostedSites } from '../host.ts'
import type { SiteFiles } from '../site-files.ts'
import type { Application } from './application.ts'
import { splitTarget } from './ingress-socket.ts'

/** Returns why `site` may not reach `target`, which is `NAME` or `INGRESS.NAME`. */
export type CallerCheck = (
  call: { readonly site: string; readonly target: string },
  application: Pick<Application, 'furtherEntrances' | 'callers'>,
  asker: { readonly signal: AbortSignal },
) => Promise<string | undefined>

const fileLimits = { bytesMax: 1024 * 1024, filesMax: 1 }

export function createCallerCheck(
  sites: Pick<HostedSites, 'belongTogether' | 'rootOf'>,
  files: SiteFiles,
  isRestricted: (label: string) => boolean,
): CallerCheck {
  const publicRoots = new LRUCache<string, boolean>({ max: 1000 })
  // Reads the live version, because `inxt proxy --rules` changes the rules without a deployment.
  const isPublic = async (site: string, asker: { readonly signal: AbortSignal }): Promise<boolean> => {
    const root = sites.rootOf(site)
    if (root === undefined || isRestricted(site)) return false
    if (!publicRoots.has(root)) {
      const bytes = (await files.read(root, proxyFileName, fileLimits, asker.signal)).get(proxyFileName)
      publicRoots.set(
        root,
        bytes === undefined || parseProxyFile(fileText(bytes)).settings?.access.length === 0,
      )
    }
    return publicRoots.get(root)!
  }
  return async ({ site, target }, { furtherEntrances = [], callers = [] }, asker) => {
    const { name, ingress } = splitTarget(target)
    if (ingress !== '' && !furtherEntrances.some(one => one.name === ingress))
      return `${name} has no ingress ${ingress}`
    if (site === name) return undefined
    const ownSite = ingress === '' ? name : `${name}-${ingress}`
    const isRelated = sites.belongTogether(site, name)
    if (isRelated && (site === ownSite || callers.includes(site))) return undefined
    try {
      if ((isRelated || ingress === '') && (await isPublic(ownSite, asker))) return undefined
    } catch (error) {
      if (!isFault(error)) throw error
      return `the access rules of ${ownSite} cannot be read: ${error.message}`
    }
    return isRelated
      ? `${target} is not public, and x-inxt.callers in its Compose file does not list ${site}`
      : `${target} answers only the sites of its owner`
  }
}
