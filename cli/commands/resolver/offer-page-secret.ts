// Finds the local secret of the resolver at an address: that of the user's own resolver, or that of the service.

import { join } from 'node:path'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { cacheFolder } from '../../../base/io/environment-variables.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { offerSecret } from '../../../base/io/local-secret.ts'
import { readAsOwner } from '../../../local-resolver/io/files-as-owner.ts'
import { pageSecretFile } from '../../../local-resolver/io/page-secret.ts'
import { servicePaths } from './installed-paths.ts'

/** What `cacheFolder` returns in the service: see deploy/systemd/inxt-resolver.service and desktop-dns.ts. */
export const serviceCacheFolders: Partial<Record<NodeJS.Platform, string>> = {
  linux: `${servicePaths.cache}/inxt`,
  darwin: '/Library/Application Support/inxt-resolver/cache/inxt',
  win32: join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32/config/systemprofile/.cache/inxt'),
}

/** Returns where this machine reaches the page, which may listen at all addresses. */
export function offerPageSecret({ address: listening, port }: ListenAddress): EdgeEndpoint {
  const address = { '0.0.0.0': '127.0.0.1', '::': '::1' }[listening] ?? listening
  const folders = [cacheFolder(), serviceCacheFolders[process.platform] ?? []].flat()
  const files = folders.map(folder => pageSecretFile(folder, { address, port }))
  // A link could lead to the secret of an edge, which the resolver would then receive.
  offerSecret({ address, httpPort: port, files, read: readAsOwner })
  return { address, httpPort: port }
}
