// The routes at which an administrator replaces the TLS keys that a removed server had.

import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { tlsKeysRoot } from '../../registry-contract/signed/upload-grant.ts'
import { administratorCheck } from '../access/io/check-administrator.ts'
import { type TlsKeys, tlsKeyApi } from './api.ts'
import type { CertificatePart } from './io/certificates.ts'

export function tlsKeyRoutes(
  parts: Parameters<typeof administratorCheck>[0],
  certificates: CertificatePart | undefined,
): Routes {
  const administrators = administratorCheck(parts, tlsKeysRoot, 'Only administrators can replace TLS keys.')
  const keys = certificates?.exposedKeys
  const unshared: TlsKeys = { authority: certificates ? 'local' : 'none', removalBlock: 0, keys: [] }
  return {
    ...serve(tlsKeyApi.list, administrators, async () => keys?.list() ?? unshared),
    ...serve(tlsKeyApi.replace, administrators, async ({ body }) => keys?.replace(body) ?? unshared),
  }
}
