// /inxt/secrets/<name>: the owner of a site sets secrets of its functions, encrypted for this edge, and reads their
// names. Nobody can read the values here.

import type { SecretListResponse } from '../../base/api/publisher.ts'
import { publisherApi } from '../../base/api/publisher.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host } from '../host.ts'

export interface SecretRouteOptions {
  readonly secrets: {
    /** Faults: secret/refused, bytes/malformed, net/unreachable, store/full. */
    set(label: string, box: Uint8Array): Promise<void>
    list(label: string): Promise<SecretListResponse['secrets']>
  }
}

export function createSecretRoutes({ secrets }: SecretRouteOptions, publishers: Host['publishers']): Routes {
  return {
    ...serve(publisherApi.secretNames, publishers, async ({ params }) => ({
      secrets: await secrets.list(params.name),
    })),
    ...serve(publisherApi.setSecret, async ({ params, bytes }) => {
      await secrets.set(params.name, await bytes())
      return {}
    }),
  }
}
