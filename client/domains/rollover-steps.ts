// What a rollover of a domain that the edges sign takes from the parent zone, and what it waits for.

import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { dnskeyBytes } from '../../resolver/dnssec/dnskey.ts'
import { type KeyStore, readKeys } from '../../resolver/dnssec/io/key-folder.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import { dsSeen, nextStateAtS, waitReason, waitsForDs } from '../../resolver/dnssec/rollover.ts'
import type { Parent } from './ask-parent.ts'
import { timeText } from './zone-keys.ts'

/** Does what `--ds-seen` does, if the parent has the DS record of the new key, or none at all. */
export async function withNewDs(
  keys: KeyStore,
  ring: Keyring,
  parent: Parent,
  nowS: number,
): Promise<Keyring> {
  const waiting = (await readKeys(keys, ring)).find(({ state }) => waitsForDs(state))
  if (waiting === undefined || !parent.isClear) return ring
  const isMissing = securityOf(ring.zone, parent.ds, [dnskeyBytes(waiting.key)]) === 'bogus'
  return isMissing ? ring : { ...ring, keys: dsSeen(ring.keys, nowS) }
}

/** Returns a sentence for each key that is being introduced or retired. */
export function rolloverSteps({ keys, timing }: Keyring, isOfTeam: boolean): string[] {
  return keys.flatMap(key => {
    const reason = isOfTeam && waitsForDs(key) ? 'its DS record at the registrar' : waitReason(key)
    const dueAtS = nextStateAtS(key, timing)
    const until = dueAtS === undefined ? '' : `, until ${timeText(60 * Math.ceil(dueAtS / 60))}`
    return reason === '' ? [] : `Key ${key.tag} waits for ${reason}${until}.`
  })
}
