// Finds the site and the owner to whom the requests for a host belong.

import { withoutFault } from '../../base/fault.ts'
import { detachedString } from '../../edge/semantics/detached-string.ts'
import { parseAuthority } from '../../edge/semantics/host-and-port.ts'
import { resolveHost } from '../../edge/sites/host-names.ts'
import { siteOfVersionHost } from '../../edge/sites/version-hosts.ts'
import { MirrorTable } from '../../services/partners/mirror-table.ts'
import type { HostTable } from './host-table.ts'

const hostsMax = 4096

/** Returns the label that a host names, whether or not it is registered. */
export function labelOfHost(
  host: string,
  suffix: string,
  hosts: Pick<HostTable, 'labelOfDomain' | 'tunnelHosts'>,
): string | undefined {
  if (hosts.tunnelHosts.has(host))
    return host
      .slice(0, -suffix.length - 1)
      .split('.')
      .at(-1)
  const place = resolveHost(host, [suffix], hosts.labelOfDomain)
  return place.kind === 'site' ? place.label : siteOfVersionHost(host, suffix)
}

/** The result takes a `Host` field. It returns undefined until the thread has the record of a registered site. */
export function tenuresOfHosts(suffix: string, hosts: HostTable): (field: string) => string | undefined {
  const known = new Map<string, string>()
  let epoch = hosts.epoch
  const lookUp = (field: string): string | undefined => {
    const label = labelOfHost(parseAuthority(field).host, suffix, hosts)
    // Nobody may read the log of a partner's site, so none is kept.
    if (label === undefined || MirrorTable.isMirrored(label)) return undefined
    const isCurrent = hosts.pending(label) === undefined
    const record = hosts.recordOf(label)
    if (record === undefined || record.found === 'unknown') return undefined
    if (isCurrent) known.set(detachedString(field), record.tenure)
    return record.tenure
  }
  return field => {
    if (epoch !== hosts.epoch || known.size >= hostsMax) known.clear()
    epoch = hosts.epoch
    try {
      return known.get(field) ?? lookUp(field)
    } catch (error) {
      return withoutFault(error)
    }
  }
}
