// Decides which sites and applications may send requests to an application.
//
// A forwarded request skips the access rules of the ingress's own site. Belonging to the same team is not enough for
// that, because keys and members can be limited to single sites. If the application's site is protected as a whole, a
// further ingress stays closed until its site is too. A rule for some paths says nothing about another service.

import { LRUCache } from 'lru-cache'
import { fileText } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import { type PackedRule, packAccessRule } from '../../../edge/rules/packed-rules.ts'
import { protectsWholeSite } from '../../../edge/rules/protection-level.ts'
import { idInPlaceholder } from '../../../edge/sites/encrypted-rules.ts'
import { parseProxyFile, proxyFileName } from '../../../edge/sites/proxy-file.ts'
import type { Host, HostedSites, Service } from '../../../services/host.ts'
import type { SiteFiles } from '../../../services/site-files.ts'
import type { Application } from './application.ts'
import { splitTarget } from './ingress-socket.ts'

type Asker = { readonly signal: AbortSignal }

/** Returns why `site` may not reach `target`, which is `NAME` or `INGRESS.NAME`. */
export type CallerCheck = (
  call: { readonly site: string; readonly target: string },
  application: Pick<Application, 'furtherEntrances' | 'callers'>,
  asker: Asker,
) => Promise<string | undefined>

type DecryptRuleFile = NonNullable<Service['decryptRuleFile']>

const fileLimits = { bytesMax: 1024 * 1024, filesMax: 1 }

export function createCallerCheck(
  sites: Pick<HostedSites, 'belongTogether' | 'rootOf'>,
  files: SiteFiles,
  siteRules: () => Pick<Host['siteRules'], 'isRestricted' | 'of'>,
  decrypt?: DecryptRuleFile,
): CallerCheck {
  const fileRules = new LRUCache<string, readonly PackedRule[] | 'unknown'>({ max: 1000 })
  // Reads the live version, because `inxt proxy --rules` changes the rules without a deployment.
  const fileRulesOf = async (site: string, { signal }: Asker) => {
    const root = sites.rootOf(site)
    if (root === undefined) return 'unknown'
    if (!fileRules.has(root)) {
      const stored = (await files.read(root, proxyFileName, fileLimits, signal)).get(proxyFileName)
      const bytes =
        (idInPlaceholder(stored) && (await decrypt?.(site, root, proxyFileName, signal))) || stored
      const access = bytes === undefined ? [] : parseProxyFile(fileText(bytes)).settings?.access
      fileRules.set(root, access?.flatMap(rule => [...packAccessRule('', rule)]) ?? 'unknown')
    }
    return fileRules.get(root)!
  }
  const isPublic = async (site: string, asker: Asker): Promise<boolean> => {
    const inFile = siteRules().isRestricted(site) ? 'unknown' : await fileRulesOf(site, asker)
    return inFile !== 'unknown' && inFile.length === 0
  }
  const isProtected = async (site: string, asker: Asker): Promise<boolean> => {
    const [own, inFile] = [siteRules().of(site), await fileRulesOf(site, asker)]
    if (own === 'unknown' || inFile === 'unknown') return true
    const rules = [...(own?.rules ?? []), ...inFile]
    return rules.some(rule => protectsWholeSite({ ...rule, action: rule.effect.action }))
  }
  return async ({ site, target }, { furtherEntrances = [], callers = [] }, asker) => {
    const { name, ingress } = splitTarget(target)
    if (ingress !== '' && !furtherEntrances.some(one => one.name === ingress))
      return `${name} has no ingress ${ingress}`
    if (site === name) return undefined
    const ownSite = ingress === '' ? name : `${name}-${ingress}`
    const isRelated = sites.belongTogether(site, name)
    if (isRelated && callers.includes(site)) return undefined
    try {
      const isUndecided = isRelated && ingress !== '' && !callers.includes(ownSite)
      if (isUndecided && (await isProtected(name, asker)) && !(await isProtected(ownSite, asker)))
        return `${ownSite} is less protected than ${name}; its owner must add a rule, or list it in x-inxt.callers`
      if (isRelated && site === ownSite) return undefined
      if ((isRelated || ingress === '') && (await isPublic(ownSite, asker))) return undefined
    } catch (error) {
      if (!isFault(error)) throw error
      return `the access rules of ${target} cannot be read: ${error.message}`
    }
    return isRelated
      ? `${target} is not public, and x-inxt.callers in its Compose file does not list ${site}`
      : `${target} answers only the sites of its owner`
  }
}
