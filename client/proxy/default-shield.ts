// Gives a new site of a private network a shield. On an open network, it would be the edge of another operator.

import { withoutFault } from '../../base/fault.ts'
import { parseProxyFile } from '../../edge/sites/proxy-file.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { addressesOf } from '../network/network-profile.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import { readLiveVersion } from '../publish/read-live-version.ts'
import { type OriginSettings, RuleFiles } from './origin-settings.ts'
import { isRemote, type ProxySite } from './proxy-site.ts'

export async function withDefaultShield(request: SiteRequest, settings: ProxySite): Promise<ProxySite> {
  if (settings.shield !== undefined || !isRemote(settings.origin)) return settings
  if (!isPrivateNetwork(await addressesOf(request.network))) return settings
  const live = await readLiveVersion(request, RuleFiles.read).catch(withoutFault)
  return live !== undefined && getsShield(live.settings) ? { ...settings, shield: true } : settings
}

/** A site that has an origin already stays as it is. */
export function getsShield({ origins, rules }: Pick<OriginSettings, 'origins' | 'rules'>): boolean {
  const settings = Object.values(parseProxyFile(rules).settings?.origins ?? {})
  return origins.length === 0 || settings.some(({ shield }) => shield === true)
}
