// Digests of the passwords and secrets of sites, by which a restore finds those that changed after its backup.

import { hash } from 'node:crypto'
import { isSpaceOf, labelOfSpace } from '../key-value/value-spaces.ts'
import type { ValueStore } from '../key-value/value-store.ts'
import { decodeSecrets, secretsKey } from './site-secrets.ts'

export type SecretDigests = Map<string, { readonly version: number; readonly digest: string }>

/** Covers the signatures, because a digest of the values would help to guess a password. */
export function digestOfSecrets(stored: Uint8Array): string {
  const signatures = decodeSecrets(stored).map(({ signature }) => signature)
  return hash('sha256', signatures.sort().join()).slice(0, 16)
}

/** Decrypts only what has changed. `digests` is by site. */
export async function updateDigests(digests: SecretDigests, store: ValueStore): Promise<void> {
  for (const space of [...store.sites()].filter(one => isSpaceOf('secrets', one))) {
    const site = labelOfSpace(space)
    const [listed] = await store.list(space, { prefix: secretsKey, after: '', countMax: 1 })
    if (listed?.version === digests.get(site)?.version) continue
    const found = await store.get(space, secretsKey)
    if (found?.value) digests.set(site, { version: found.version, digest: digestOfSecrets(found.value) })
  }
}
