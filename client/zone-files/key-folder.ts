// Opens the key folder that a request names, and derives the records for the registrar.

import { Fault } from '../../base/fault.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import { dataOf } from '../../resolver/dnssec/canonical-form.ts'
import { digestTypes, dsBytes, type PublicKey } from '../../resolver/dnssec/dnskey.ts'
import type { KeyFolder } from '../../resolver/dnssec/io/key-folder.ts'
import { algorithmOf, type Keyring } from '../../resolver/dnssec/keyring.ts'
import { usesOf } from '../../resolver/dnssec/rollover.ts'
import { types } from '../../resolver/wire/codes.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { type KeyPassphrases, openKeys, type ZoneKeys } from '../domains/zone-keys.ts'

export interface ZoneKeyRequest {
  /** The name of the zone, such as example.com. */
  readonly zone: string
  /** The key folder. The default is one for each zone in the settings folder. */
  readonly keys?: string
  /** Continues although the system clock seems to be wrong. */
  readonly trustClock?: boolean
  /** `forOpening(file)` returns the passphrase of an encrypted key, and `forSealing()` that for new keys, if any. */
  readonly keyPassphrases?: KeyPassphrases
}

const noPassphrases: KeyPassphrases = {
  forOpening: file =>
    Promise.reject(new Fault('wallet/locked', `${file} is encrypted`, { hint: 'Pass keyPassphrases.' })),
  forSealing: async () => undefined,
}

/** Faults: those of `openKeys`. */
export function openZoneKeys(request: ZoneKeyRequest): Promise<ZoneKeys> {
  return openKeys(request, request.keyPassphrases ?? noPassphrases)
}

/** Returns the key ring. Throws Fault `config/unreadable` if the zone has no keys yet. */
export function ringOf({ ring, apex, keys }: ZoneKeys): Keyring {
  if (ring !== undefined) return ring
  throw new Fault('config/unreadable', `${keys.folder} has no keys of ${nameText(apex)}`, {
    hint: 'Use --keys to select the right folder, or create keys with `inxt domain zone sign`.',
  })
}

export interface ParentRecords {
  /** Two DS records per key: SHA-256 and SHA-384. */
  readonly ds: readonly string[]
  readonly parentDnskey: readonly string[]
}

/** Returns the records for the registrar, of the keys that the parent should publish. */
export async function parentRecords(
  keys: Pick<KeyFolder, 'readPublic'>,
  ring: Keyring,
): Promise<ParentRecords> {
  const ds: string[] = []
  const parentDnskey: string[] = []
  for (const state of ring.keys) {
    if (!usesOf(state, ring.keys).isWanted) continue
    const key = await keys.readPublic(algorithmOf(ring, state), state.tag)
    parentDnskey.push(`${nameText(key.zone)} IN DNSKEY ${dnskeyText(key)}`)
    ds.push(...[digestTypes.SHA256, digestTypes.SHA384].map(digest => dsText(key, digest)))
  }
  return { ds, parentDnskey }
}

function dsText(key: PublicKey, digestType: number): string {
  return `${nameText(key.zone)} IN DS ${dataText(dataOf(types.DS, dsBytes(key, digestType)), types.DS)}`
}
