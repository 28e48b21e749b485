// Tells the HTTP pipeline what each host serves: a version of a site, or the reason for a refusal.

import type { Sites } from '../../edge/dependencies.ts'
import type { HttpSources } from './http-sources.ts'

export function servedSites({ edge, sites }: Pick<HttpSources, 'edge' | 'sites'>): Required<Sites> {
  const { network, content } = edge
  const { domains, payments, otherVersions, siteRules, mirrors } = sites
  return {
    labelOfDomain: host => domains.labelOf(host) ?? mirrors?.table.labelOf(host),
    isStale: () => !network.standing.isCurrent,
    pending: label => siteRules.pending() ?? content.versions.pending(label),
    rulesOf: label => mirrors?.table.rulesOf(label) ?? siteRules.of(label),
    earlierCode: (label, root) => otherVersions.kept.earlierCode(label, root),
    earlierRoots: (label, root) => otherVersions.kept.earlierRoots(label, root),
    isIsolated: (label, root) => otherVersions.kept.isIsolated(label, root),
    keepsFiles: otherVersions.keepsFiles,
    mayRun: (label, root) => otherVersions.kept.mayRun(label, root),
    async findVersion(hostLabel) {
      const site = await otherVersions.find(hostLabel)
      const name = site && network.name(site.label)
      return name === undefined || payments.refusesVisitors(name) ? undefined : site
    },
    refusesPath: (label, root, segments) => content.denied.refusesRequest(label, root, segments),
    refusesHost: (label, host, segments) => content.denied.refusesHost(label, host, segments),
    find(label) {
      const copy = mirrors?.table.sites.get(label)
      if (copy !== undefined)
        return content.denied.sites().has(label) ? 'denied' : { root: copy.root, sequence: 0 }
      const name = network.name(label)
      if (name === undefined) return 'unknown'
      if (content.denied.sites().has(label)) return 'denied'
      const site = content.versions.find(label)
      if (site === undefined) return 'empty'
      return payments.refusesVisitors(name) ? 'unpaid' : site
    },
    unpaidCause(label) {
      const name = network.name(label)
      return name && payments.causeOfRefusal(name)
    },
  }
}
