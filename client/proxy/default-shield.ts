// Gives a new site of a private network a shield. On an open network, it would be the edge of another operator.

import { withoutFault } from '../../base/fault.ts'
import { parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { readLiveVersion } from '../publish/read-live-version.ts'
import { type OriginSettings, RuleFiles } from './origin-settings.ts'
import type { ProxySite } from './proxy-site.ts'

export async function withDefaultShield(request: SiteRequest, settings: ProxySite): Promise<ProxySite> {
  if (settings.shield !== undefined || !isRemote(settings.origin)) return settings
  if (!isPrivateNetwork(await addressesOf(request.network))) return settings
  const live = await readLiveVersion(request, RuleFiles.read).catch(withoutFault)
  return live !== undefined && getsShield(live.settings) ? { ...settings, shield: true } : settings
}

/** Tunnels and applications have no address to measure. A loopback address names another server at each edge. */
export const isRemote = (origin: string): boolean =>
  /^https?:\/\/(?!127\.|localhost(:|$)|\[::1\])/.test(URL.parse(origin)?.origin ?? '')

/** A site that has an origin already stays as it is. */
export function getsShield({ origins, rules }: Pick<OriginSettings, 'origins' | 'rules'>): boolean {
  const settings = Object.values(parseProxyFile(rules).settings?.origins ?? {})
  return origins.length === 0 || settings.some(({ shield }) => shield === true)
}
