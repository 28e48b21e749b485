// Key rollovers: the states of RFC 7583 and the time at which each key enters the next state.
//
// Resolvers cache DS, DNSKEY and signatures independently, each for its own TTL, and every combination must
// validate. So each step waits until the oldest cached data has expired. ZSK: pre-publish (RFC 6781 §4.1.1.1). KSK
// and CSK: double signature (§4.1.2), or double DS for a KSK. For a new algorithm, the key signs before it is
// published and until the old key has expired from caches (§4.1.4, conservative approach), because a validator may
// require signatures of each algorithm in the DNSKEY set. The change at the parent cannot be timed: a person must
// confirm that the new DS is published.

import { Fault } from '../../base/fault.ts'
import type { Algorithm } from './algorithms.ts'
import type { KeyUse } from './sign-zone.ts'

/** A CSK (combined signing key) acts as both KSK and ZSK. */
export const roles = ['csk', 'ksk', 'zsk'] as const
export type Role = (typeof roles)[number]
export const methods = ['pre-publish', 'double-signature', 'double-ds', 'algorithm'] as const
export type Method = (typeof methods)[number]

/**
 * `generated`: not yet in any version of the zone. `signing`: signs the zone but is not published (algorithm
 * rollover). `announced`: only its DS is published (double DS). `published`: in the DNSKEY set, but not yet in
 * all caches. `ready`: in all caches, waits for its DS. `active`: in use. `retired`: kept until caches have
 * expired. `removed`: no longer used.
 */
export const states = [
  'generated',
  'signing',
  'announced',
  'published',
  'ready',
  'active',
  'retired',
  'removed',
] as const
export type State = (typeof states)[number]

export interface KeyState {
  readonly tag: number
  readonly role: Role
  readonly method: Method
  readonly state: State
  /** In seconds since the epoch. */
  readonly sinceS: number
  /** When the DS was confirmed in the parent zone. */
  readonly dsSeenAtS?: number
  /** Set only if it differs from the key ring's algorithm. */
  readonly algorithm?: Algorithm
}

export interface Timing {
  readonly dnskeyTtlS: number
  readonly zoneTtlMaxS: number
  /** TTL of the DS in the parent zone. */
  readonly dsTtlS: number
  /** Time until every edge serves a new version. */
  readonly propagationS: number
  /** Time until every server of the parent has the new DS. */
  readonly parentPropagationS: number
}

/** Most registries publish DS records with a TTL of one day. */
export const defaultTiming = { dsTtlS: 86_400, propagationS: 3600, parentPropagationS: 3600 } as const

/** For a zone whose TTLs are unknown. */
export const timingOfUnknownZone: Timing = { ...defaultTiming, dnskeyTtlS: 3600, zoneTtlMaxS: 86_400 }

export type Uses = Omit<KeyUse, 'key'>

/** Returns what a key is used for in its current state. `others` are all keys of the zone. */
export function usesOf(key: KeyState, others: readonly KeyState[]): Uses {
  const { role, state, method } = key
  const isPublished = state === 'published' || state === 'ready' || state === 'active' || isKeptFor(key)
  const signsApart = method === 'algorithm' && (isPublished || state === 'signing' || state === 'retired')
  const signsZone = role !== 'ksk' && (state === 'active' || signsApart)
  if (role === 'zsk') return { isPublished, signsZone, signsKeys: false, isWanted: false }
  const successorReady = others.some(other => other.role === role && other.state === 'ready')
  const isWanted =
    state === 'announced' ||
    state === 'ready' ||
    (state === 'active' && !successorReady) ||
    (state === 'retired' && method === 'double-ds')
  return { isPublished, signsZone, signsKeys: isPublished, isWanted }
}

/**
 * A retired key stays in the DNSKEY set, except with double DS (its DS stays) and in an algorithm rollover (its
 * signatures stay).
 */
function isKeptFor({ state, method }: KeyState): boolean {
  return state === 'retired' && method !== 'double-ds' && method !== 'algorithm'
}

/** Returns when the key enters the next state, or undefined if nothing is due or only a confirmation can move it. */
export function nextStateAtS(key: KeyState, timing: Timing): number | undefined {
  const { state, role, method, sinceS, dsSeenAtS } = key
  if (followsKsk(key)) return undefined
  const afterDs = dsSeenAtS === undefined ? undefined : dsSeenAtS + timing.dsTtlS + timing.parentPropagationS
  switch (state) {
    case 'generated':
      return sinceS
    case 'signing':
      return sinceS + timing.zoneTtlMaxS + timing.propagationS
    case 'published':
      return sinceS + timing.dnskeyTtlS + timing.propagationS
    case 'announced':
    case 'ready':
      return afterDs
    case 'retired':
      // Cached DNSKEY sets under the old DS; cached DNSKEY sets without signatures; cached signatures of the old
      // key.
      if (method === 'algorithm') return sinceS + timing.dnskeyTtlS + timing.propagationS
      if (role === 'ksk')
        return sinceS + (method === 'double-ds' ? timing.dnskeyTtlS : 0) + timing.propagationS
      return sinceS + timing.zoneTtlMaxS + timing.propagationS
    default:
      return undefined
  }
}

/** A ZSK of a new algorithm enters each state together with its KSK, until both are active. */
function followsKsk({ role, method, state }: KeyState): boolean {
  return role === 'zsk' && method === 'algorithm' && state !== 'retired' && state !== 'removed'
}

/**
 * Moves every key that is due at `nowS` to its next state, for each new version of the zone. A key that becomes active
 * retires its predecessor.
 */
export function advance(keys: readonly KeyState[], timing: Timing, nowS: number): KeyState[] {
  let next = [...keys]
  for (const key of keys) {
    const dueAtS = nextStateAtS(key, timing)
    if (dueAtS === undefined || nowS < dueAtS) continue
    const state = following(key)
    if (state === 'active') {
      const { role, method } = key
      next = next.map(other =>
        (other.role === role || method === 'algorithm') && other.state === 'active'
          ? { ...other, method, state: 'retired', sinceS: nowS }
          : other,
      )
    }
    next = next.map(other => (other === key ? { ...key, state, sinceS: nowS } : other))
  }
  const ksk = next.findLast(({ role, method }) => role === 'ksk' && method === 'algorithm')
  if (ksk === undefined || ksk.state === 'retired' || ksk.state === 'removed') return next
  return next.map(key =>
    followsKsk(key) && key.state !== 'active' ? { ...key, state: ksk.state, sinceS: ksk.sinceS } : key,
  )
}

function following({ state, role, method }: KeyState): State {
  if (state === 'generated' && method === 'algorithm') return 'signing'
  if (state === 'generated') return method === 'double-ds' ? 'announced' : 'published'
  if (state === 'signing') return 'published'
  if (state === 'retired') return 'removed'
  return state === 'published' && role !== 'zsk' ? 'ready' : 'active'
}

/** State of the first keys of a zone: active at once, because no resolver has cached data yet. */
export function firstKey(tag: number, role: Role, nowS: number): KeyState {
  return { tag, role, method: defaultMethod(role), state: 'active', sinceS: nowS }
}

export function defaultMethod(role: Role): Method {
  return role === 'zsk' ? 'pre-publish' : 'double-signature'
}

export function isRolling(keys: readonly KeyState[], role: Role): boolean {
  return keys.some(key => key.role === role && key.state !== 'active' && key.state !== 'removed')
}

/** Throws Fault `input/invalid` if `rollTo` would. Called before a key is generated. */
export function requireRollable(keys: readonly KeyState[], role: Role, method: Method): void {
  if (!keys.some(key => key.role === role && key.state === 'active')) {
    throw new Fault('input/invalid', `the zone has no active ${role} to replace`, {
      hint: '`inxt domain zone keys` lists the keys of the zone.',
    })
  }
  const hasZsk = role === 'ksk' && method === 'algorithm'
  if (isRolling(keys, role) || (hasZsk && isRolling(keys, 'zsk'))) {
    throw new Fault('input/invalid', `a rollover of the ${role} is in progress`, {
      hint: 'Finish it first. `inxt domain zone keys` shows what it waits for.',
    })
  }
  const possible: Record<Role, readonly Method[]> = {
    zsk: ['pre-publish'],
    // Replaces the ZSK too, because every algorithm in the DNSKEY set must sign the zone.
    ksk: ['double-signature', 'double-ds', 'algorithm'],
    // Cached signatures need the old key beside the new one, which double DS does not provide.
    csk: ['double-signature', 'algorithm'],
  }
  if (!possible[role].includes(method)) {
    throw new Fault('input/invalid', `method ${method} is not possible for a ${role}`, {
      hint:
        method === 'algorithm'
          ? 'Use --role ksk, which replaces both keys.'
          : `Use ${possible[role].join(' or ')}.`,
    })
  }
}

export interface Successor {
  readonly tag: number
  readonly role: Role
  readonly method: Method
  readonly algorithm?: Algorithm
  /** A new ZSK exists if a KSK and a ZSK change their algorithm. */
  readonly zskTag?: number
}

/** Begins a rollover to a new key. The first waiting period begins with the next version of the zone. */
export function rollTo(keys: readonly KeyState[], successor: Successor, nowS: number): KeyState[] {
  const { tag, role, method, algorithm, zskTag } = successor
  requireRollable(keys, role, method)
  const fresh = { method, state: 'generated', sinceS: nowS, ...(algorithm && { algorithm }) } as const
  const zsk: KeyState[] = zskTag === undefined ? [] : [{ tag: zskTag, role: 'zsk', ...fresh }]
  return [...keys, { tag, role, ...fresh }, ...zsk]
}

export function waitsForDs({ role, state, dsSeenAtS }: KeyState): boolean {
  return role !== 'zsk' && (state === 'ready' || state === 'announced') && dsSeenAtS === undefined
}

/** Records that the new DS was seen at the parent. Throws Fault `input/invalid` if no key waits for that. */
export function dsSeen(keys: readonly KeyState[], nowS: number): KeyState[] {
  if (!keys.some(waitsForDs)) {
    throw new Fault('input/invalid', 'no key waits for a DS at the parent', {
      hint: '`inxt domain zone keys` shows what each key waits for.',
    })
  }
  return keys.map(key => (waitsForDs(key) ? { ...key, dsSeenAtS: nowS } : key))
}

/** Says in words what the key waits for. */
export function waitReason(key: KeyState): string {
  const isSeen = key.dsSeenAtS !== undefined
  if (followsKsk(key) && key.state !== 'active') return 'the KSK of the same algorithm'
  switch (key.state) {
    case 'announced':
    case 'ready':
      return isSeen
        ? 'the old DS to expire from caches'
        : 'its DS at the parent: publish it there, then run `inxt domain zone roll --ds-seen`'
    case 'generated':
      return 'the next signed version of the zone'
    case 'signing':
      return 'its signatures to reach all caches'
    case 'published':
      return 'the new DNSKEY set to reach all caches'
    case 'retired':
      return 'its signatures to expire from caches'
    default:
      return ''
  }
}
