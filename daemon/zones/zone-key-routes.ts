// Serves the route of services/domains/api/zone-keys.ts.

import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { zoneKeysRoot } from '../../registry-contract/signed/upload-grant.ts'
import { administratorCheck } from '../../services/access/io/check-administrator.ts'
import { zoneKeyApi } from '../../services/domains/api/zone-keys.ts'
import type { ZoneSecrets } from '../../services/domains/zone-secrets.ts'

export function zoneKeyRoutes(parts: Parameters<typeof administratorCheck>[0], secrets: ZoneSecrets): Routes {
  const meaning = 'The team keeps the DNSSEC keys of this domain, and only administrators can use them.'
  return serve(zoneKeyApi.read, administratorCheck(parts, zoneKeysRoot, meaning), ({ body }) => ({
    keys: secrets.teamKeys(body),
  }))
}
