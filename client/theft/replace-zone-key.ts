// Takes the next step in the rollover of a zone-signing key that a removed server had (RFC 6781 §4.1.1.1).

import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keyRecords } from '../../resolver/changes/key-records.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import { isRolling, nextStateAtS, usesOf } from '../../resolver/dnssec/rollover.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import { chooseKeys } from '../domains/choose-keys.ts'
import { type DomainSession, openDomain } from '../domains/domain-session.ts'
import { keyOctets } from '../domains/guard-domain.ts'
import type { SigningChoices } from '../domains/prepare-signing.ts'
import { signZone } from '../domains/sign-domain.ts'
import { nowInS, timeText } from '../domains/zone-keys.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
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
  await using session = await openDomain({ ...request, domain })
  const before = await readRing(session, request)
  const begins = isExposed(before, removedAt) && !isRolling(before.keys, 'zsk')
  const published = before.keys.filter(key => usesOf(key, before.keys).isPublished)
  const isServed = `${published.map(({ tag }) => tag).sort()}` === `${served.map(keyTag).sort()}`
  const isDue = begins || !isServed || nextStepAtS(before) <= nowInS()
  const signed = isDue ? await signAgain(session, request, begins) : undefined
  const ring = isDue ? await readRing(session, request) : before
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

async function readRing(session: DomainSession, request: Request): Promise<Keyring> {
  await using chosen = await chooseKeys(session, keyOctets(session.zone.log.settings.signing!.keys), request)
  return chosen.ring!
}

/** Keeps the signature expiry that the owner chose, and the remaining admitted edges. */
function signAgain(session: DomainSession, request: Request, beginsRollover: boolean) {
  const { log } = session.zone
  const { edges } = log.settings
  const { endsAtS } = lifetimeOf(spansOf(keyRecords(log)), nowInS())
  const isLeft = (address: string): boolean => request.network.edges.some(edge => edge.address === address)
  const choices = {
    ...request,
    roll: beginsRollover ? { role: 'zsk' } : undefined,
    days: Math.max(7, Math.round((endsAtS - nowInS()) / 86_400)),
    edges: typeof edges === 'object' ? edges.filter(isLeft).join() : undefined,
  }
  return signZone(session, choices, 'maintain')
}
