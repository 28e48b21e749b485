// The keys that open the private files of versions. They are stored and passed on as secrets are. They belong to the
// tenure, so the next owner of a name gets them only by a hand-over. A key needs no signature: its id is its hash.

import { Fault, isFault } from '../../base/fault.ts'
import { retry } from '../../base/io/poll.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { codeKeyBytes, codeKeyPurpose, keyIdOf } from '../../content/private-files.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { ruleFiles } from '../../edge/sites/rule-files.ts'
import type { Host } from '../host.ts'
import type { ReplicatedValues } from '../key-value/replicated-values.ts'
import { spaceOf } from '../key-value/value-spaces.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { ruleApi } from '../rules/api.ts'
import { siteFiles } from '../site-files.ts'
import { labelOfTenure } from '../tenures.ts'
import { protectedRootOf } from './guarded-files.ts'
import { PrivateVersions } from './private-versions.ts'
import { requireAdmitted } from './secret-routes.ts'

/** A new key may be at a single replica, so a busy one is asked again. */
const busyReplica = { withinMs: 3000, pauseMs: 200 }

const withoutKey = {
  meaning: 'Parts of the site are encrypted, and only the edges that it trusts get their key.',
  hint: 'Try again in a minute. If the site has a new owner or has lost its edges, it must be published again.',
}

/**
 * Faults: function/unavailable if this edge may not read the key, function/limited while a replica is silent,
 * function/failed if no edge has the key.
 */
export async function readCodeKey(
  values: ReplicatedValues,
  tenure: string,
  keyId: string,
): Promise<Uint8Array> {
  const label = labelOfTenure(tenure)
  const space = spaceOf(tenure, 'code-keys')
  const what = `this edge cannot read the key of the code of ${label}`
  const lost = `no edge has the key of this version of ${label}`
  const read = () =>
    values.get(space, keyId).catch(cause => {
      if (!isFault(cause)) throw cause
      throw new Fault('function/unavailable', values.hasEdges(space) ? what : lost, { cause, ...withoutKey })
    })
  // This edge may learn only while it waits that `_edges` excludes it.
  const readAgain = async () => (await read()) ?? values.getOrConfirmAbsent(space, keyId)
  const isSilence = (error: unknown): boolean => isFault(error, 'net/unreachable')
  let found = await read()
  found ??= await retry(busyReplica, readAgain, isSilence).catch(cause => {
    if (!isSilence(cause)) throw cause
    // With function/unavailable, the request would move on to edges that wait for the same replica.
    const meaning = 'An edge that may have the key does not answer.'
    throw new Fault('function/limited', what, { cause, meaning, hint: 'Try again in a few seconds.' })
  })
  if (found?.value !== undefined && keyIdOf(found.value) === keyId) return found.value
  throw new Fault('function/failed', lost, {
    hint: 'Its owner must publish it again. After a transfer of the name, only a hand-over keeps the key.',
  })
}

export function codeKeyRoutes(host: Host, values: ReplicatedValues): Routes {
  const { peers, publishers, tenures } = host
  const spaceFor = (label: string): string => spaceOf(tenures.keyOf(label), 'code-keys')
  return {
    ...serve(publisherApi.setCodeKey, publishers, async ({ caller: { grant }, bytes }) => {
      requireAdmitted(host, grant.name)
      const key = peers.open(await bytes(), codeKeyPurpose)
      if (key.length !== codeKeyBytes)
        throw new Fault('bytes/malformed', `a key must have ${codeKeyBytes} bytes`)
      const lasting = { metadata: undefined, expiresAt: undefined }
      await values.put(spaceFor(grant.name), keyIdOf(key), key, lasting)
      return {}
    }),
    ...serve(ruleApi.fileKeys, publishers, async ({ params: { name, root }, signal }) => {
      requireAdmitted(host, name)
      const versions = new PrivateVersions(siteFiles(host.sites.getBlock), (...key) =>
        readCodeKey(values, ...key),
      )
      const version = protectedRootOf(tenures.keyOf(name), formatCid(parseCid(root)))
      // A version without encrypted rule files has no such keys.
      const files = await versions
        .guardedOf(version, signal)
        .catch(error => (isFault(error, 'config/invalid') ? [] : Promise.reject(error)))
      return { keys: files.flatMap(({ path, key }) => (ruleFiles.some(one => one === path) ? key : [])) }
    }),
    ...serve(publisherApi.hasCodeKey, publishers, async ({ caller: { grant }, params }) => {
      requireAdmitted(host, grant.name)
      return { isStored: (await values.getOrConfirmAbsent(spaceFor(grant.name), params.id)) !== undefined }
    }),
  }
}
