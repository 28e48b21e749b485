// /inxt/secrets/<name>: the owner of a site sets secrets of its functions, encrypted for this edge, and reads their
// names. Nobody can read the values here.

import { type SecretListResponse, secretsPath } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { collect } from '../../edge/semantics/body.ts'
import { secretsRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { Callers } from '../host.ts'

export interface SecretRouteOptions {
  readonly secrets: {
    /** Faults: publish/refused, bytes/malformed, net/unreachable, store/full. */
    set(label: string, box: Uint8Array): Promise<void>
    list(label: string): Promise<SecretListResponse['secrets']>
  }
}

/** A value with its signature and the encryption. */
const boxBytesMax = 64 * 1024

export function createSecretRoutes(
  { secrets }: SecretRouteOptions,
  { granted, countSignature }: Callers,
): Routes {
  return {
    [`GET ${secretsPath}/<name>`]: {
      bytesMax: 0,
      async answer(request) {
        const { name, root } = granted(request).grant
        if (name !== request.params['name'] || root !== secretsRoot)
          throw new Fault('publish/refused', 'the grant is not for the secrets of this name')
        return { status: 200, json: { secrets: await secrets.list(name) } }
      },
    },
    [`POST ${secretsPath}/<name>`]: {
      bytesMax: boxBytesMax,
      async answer({ params, body, client }) {
        countSignature(client)
        await secrets.set(params['name']!, await collect(body, boxBytesMax))
        return { status: 200, json: {} }
      },
    },
  }
}
