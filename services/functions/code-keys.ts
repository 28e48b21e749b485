// The keys that open the private files of versions. They are stored and passed on as secrets are, but belong to the
// name and not to its owner, so that a site still works after a transfer. A key needs no signature: its id is its hash.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { codeKeyBytes, codeKeyPurpose, keyIdOf } from '../../content/private-files.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { ReplicatedValues } from '../cache/replicated-values.ts'
import { spaceOf } from '../cache/value-spaces.ts'
import type { Host } from '../host.ts'

/** Faults: function/unavailable if this edge may not read the key, function/failed if no edge has it. */
export async function readCodeKey(
  values: ReplicatedValues,
  label: string,
  keyId: string,
): Promise<Uint8Array> {
  const found = await values.get(spaceOf(label, 'code-keys'), keyId).catch(cause => {
    if (!isFault(cause)) throw cause
    throw new Fault('function/unavailable', `this edge cannot read the key of the code of ${label}`, {
      cause,
    })
  })
  if (found?.value !== undefined && keyIdOf(found.value) === keyId) return found.value
  throw new Fault('function/failed', `no edge has the key of this version of ${label}`, {
    hint: 'Its owner must publish it again.',
  })
}

export function codeKeyRoutes({ sites, peers, publishers }: Host, values: ReplicatedValues): Routes {
  const requireAdmitted = (label: string): void => {
    if (!sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self))
      throw new Fault('secret/refused', `the owner of ${label} does not admit this edge`)
  }
  return {
    ...serve(publisherApi.setCodeKey, publishers, async ({ caller: { grant }, bytes }) => {
      requireAdmitted(grant.name)
      const key = peers.open(await bytes(), codeKeyPurpose)
      if (key.length !== codeKeyBytes) throw new Fault('bytes/malformed', `a key has ${codeKeyBytes} bytes`)
      const lasting = { metadata: undefined, expiresAt: undefined }
      await values.put(spaceOf(grant.name, 'code-keys'), keyIdOf(key), key, lasting)
      return {}
    }),
    ...serve(publisherApi.hasCodeKey, publishers, async ({ caller: { grant }, params }) => {
      requireAdmitted(grant.name)
      return { isStored: (await values.get(spaceOf(grant.name, 'code-keys'), params.id)) !== undefined }
    }),
  }
}
