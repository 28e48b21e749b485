// Takes the next step in the rollover of a zone-signing key that a removed server had (RFC 6781 §4.1.1.1).

import { Fault } from '../../base/fault.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keyRecords } from '../../resolver/changes/key-records.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import { isRolling, nextStateAtS, usesOf } from '../../resolver/dnssec/rollover.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import { keyOctets } from '../domains/guard-domain.ts'
import { hasKeysAtHand } from '../domains/known-keys.ts'
import { passphrasesOf, type SigningChoices } from '../domains/prepare-signing.ts'
import { signDomain } from '../domains/sign-domain.ts'
import { nowInS, openKeys, timeText } from '../domains/zone-keys.ts'
import type { SignedRequest } from '../signed-request.ts'
import { roll } from '../zone-files/key-requests.ts'
import type { KeyOutcome } from './key-outcome.ts'

type Request = SignedRequest & Pick<SigningChoices, 'keyPassphrase'>

/** Edges get a zone-signing key when it becomes active. */
export function isExposed({ keys }: Pick<Keyring, 'keys'>, removedAt: number): boolean {
  return keys.some(
    ({ role, state, sinceS }) => role === 'zsk' && state === 'active' && 1000 * sinceS <= removedAt,
  )
}

/** Returns infinity if no step is left. */
export function nextStepAtS({ keys, timing }: Pick<Keyring, 'keys' | 'timing'>): number {
  return Math.min(...keys.flatMap(key => (key.role === 'zsk' ? (nextStateAtS(key, timing) ?? []) : [])))
}

/** The edges must sign the zone of `log`. Faults as `signDomain`. */
export async function replaceZoneKey(
  request: Request,
  log: ChangeLog,
  removedAt: number,
): Promise<KeyOutcome> {
  const { domain } = log.id
  const served = keyOctets(log.settings.signing!.keys)
  const before = await beginRollover(request, domain, served, removedAt)
  const published = before.keys.filter(key => usesOf(key, before.keys).isPublished)
  const isServed = `${published.map(({ tag }) => tag).sort()}` === `${served.map(keyTag).sort()}`
  const signed = isServed && nextStepAtS(before) > nowInS() ? undefined : await signAgain(request, log)
  await using folder = await openKeys({ zone: domain }, passphrasesOf(request), request.network.edges)
  const ring = folder.ring!
  const nextAtS = Math.min(nextStepAtS(ring), signed?.inheritedUntilS ?? Number.POSITIVE_INFINITY)
  const outcome = { kind: 'zone', subject: domain } as const
  if (Number.isFinite(nextAtS)) {
    const text = `caches must expire; run this command again from ${timeText(60 * Math.ceil(nextAtS / 60))} on`
    return { ...outcome, state: 'waiting', text, nextAt: 1000 * nextAtS }
  }
  if (isExposed(ring, removedAt) || isRolling(ring.keys, 'zsk'))
    return {
      ...outcome,
      state: 'blocked',
      text: 'an earlier rollover came first; see `inxt domain zone keys`',
    }
  if (signed?.unconfirmed.length)
    return { ...outcome, state: 'blocked', text: 'not every edge has confirmed the last step' }
  return { ...outcome, state: 'done', text: 'the zone has no zone-signing key from before the removal' }
}

async function beginRollover(
  request: Request,
  zone: string,
  served: readonly Uint8Array[],
  removedAt: number,
) {
  await using folder = await openKeys({ zone }, passphrasesOf(request), request.network.edges)
  const { ring } = folder
  if (ring === undefined || !hasKeysAtHand(folder, served))
    throw new Fault('dns/bogus', `its key-signing key is not in ${folder.keys.folder}`, {
      hint:
        `Run this command on the machine that \`inxt domain show ${zone}\` names. ` +
        `If that one is lost or stolen, run \`inxt domain dns sign ${zone} --new-key\`.`,
    })
  if (!isExposed(ring, removedAt) || isRolling(ring.keys, 'zsk')) return ring
  return await roll(folder, { zone, role: 'zsk' })
}

/** Keeps the signature expiry that the owner chose, and the remaining admitted edges. */
function signAgain(request: Request, log: ChangeLog) {
  const { edges } = log.settings
  const { endsAtS } = lifetimeOf(spansOf(keyRecords(log)), nowInS())
  const isLeft = (address: string): boolean => request.network.edges.some(edge => edge.address === address)
  return signDomain({
    ...request,
    domain: log.id.domain,
    days: Math.max(7, Math.round((endsAtS - nowInS()) / 86_400)),
    edges: typeof edges === 'object' ? edges.filter(isLeft).join() : undefined,
  })
}
