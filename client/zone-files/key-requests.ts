// Makes, lists and replaces the keys of a zone.
//
// A rollover begins here and continues whenever the zone is signed. Only the change at the parent needs a person, who
// runs `--ds-seen` when the new DS is published. So no background process is needed, and no waiting period can be
// skipped.

import { Fault } from '../../base/fault.ts'
import { algorithmOf, type Keyring } from '../../resolver/dnssec/keyring.ts'
import {
  advance,
  defaultMethod,
  dsSeen,
  type Method,
  type Role,
  requireRollable,
  rollTo,
  timingOfUnknownZone,
} from '../../resolver/dnssec/rollover.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { requireNoOtherKeys } from '../domains/known-keys.ts'
import { firstRing, type OpenKeys, parseAlgorithm, type ZoneKeys } from '../domains/zone-keys.ts'
import type { NetworkOptions } from '../io/find-network.ts'
import { openZoneKeys, type ParentRecords, parentRecords, ringOf, type ZoneKeyRequest } from './key-folder.ts'

interface KeysAnywhere extends ZoneKeyRequest {
  /** Selects the private network whose team may keep the keys. By default, the one that commands use. */
  readonly team?: NetworkOptions
  readonly onWarning?: (text: string) => void
}

export interface ZoneKeysRequest extends KeysAnywhere {
  /** Makes the first keys, for servers that sign online. */
  readonly make?: boolean
  /** Creates separate key-signing and zone-signing keys. */
  readonly split?: boolean
  /** Defaults to p256. */
  readonly algorithm?: string
  /** Moves keys that are due to their next state. */
  readonly advance?: boolean
}

export interface ZoneKeyList extends ParentRecords {
  readonly zone: string
  /** Empty if the team keeps the keys. */
  readonly folder: string
  readonly ring: Keyring
}

export async function prepareInFolder(request: ZoneKeysRequest): Promise<ZoneKeyList> {
  await using session = await openZoneKeys(request)
  return await listOf(session, await ringFor(session, request))
}

export async function ringFor(session: ZoneKeys, request: ZoneKeysRequest): Promise<Keyring> {
  if (request.make) {
    if (session.ring === undefined) {
      await requireNoOtherKeys(session.apex, session.keys.folder)
      return firstRing(
        session,
        parseAlgorithm(request.algorithm ?? 'p256'),
        request.split ?? false,
        timingOfUnknownZone,
      )
    }
    throw new Fault('input/invalid', `${session.keys.folder} already has keys of ${nameText(session.apex)}`, {
      hint: 'Replace a key with `inxt domain zone roll`.',
    })
  }
  const ring = ringOf(session)
  if (!request.advance) return ring
  const keys = advance(ring.keys, ring.timing, session.nowS)
  const next = { ...ring, keys, usedAtS: session.nowS }
  await session.keys.writeRing(next)
  return next
}

export interface RollChoices {
  readonly role?: string
  readonly method?: string
  /** By default, the new key has the algorithm of the old one. */
  readonly algorithm?: string
  /** Confirms that the parent publishes the new DS record. */
  readonly dsSeen?: boolean
}

export interface RollRequest extends KeysAnywhere, RollChoices {}

export async function rollInFolder(request: RollRequest): Promise<ZoneKeyList> {
  await using session = await openZoneKeys(request)
  return await listOf(session, await roll(session, request))
}

/** Begins a rollover, or records that the parent has the new DS. Returns the key ring as written. */
export async function roll(session: ZoneKeys, request: RollRequest): Promise<Keyring> {
  const ring = ringOf(session)
  const keys = request.dsSeen ? dsSeen(ring.keys, session.nowS) : await beginRollover(session, ring, request)
  const next = { ...ring, keys, usedAtS: session.nowS }
  await session.keys.writeRing(next)
  return next
}

export async function beginRollover(
  { keys, nowS }: OpenKeys,
  ring: Keyring,
  request: RollChoices,
): Promise<Keyring['keys']> {
  const role = roleOf(request, ring)
  const active = ring.keys.find(key => key.role === role && key.state === 'active')
  const now = active === undefined ? ring.algorithm : algorithmOf(ring, active)
  const next = request.algorithm === undefined ? now : parseAlgorithm(request.algorithm)
  const method = request.method === undefined ? defaultMethod(role) : methodOf(request.method)
  const way = next === now ? method : 'algorithm'
  requireRollable(ring.keys, role, way)
  const tags = ring.keys.map(({ tag }) => tag)
  const { dnskeyTtlS } = ring.timing
  const { tag } = await keys.makeKey(next, role, dnskeyTtlS, tags)
  const successor = { tag, role, method: way, algorithm: next }
  if (role !== 'ksk' || way !== 'algorithm') return rollTo(ring.keys, successor, nowS)
  const zsk = await keys.makeKey(next, 'zsk', dnskeyTtlS, [...tags, tag])
  return rollTo(ring.keys, { ...successor, zskTag: zsk.tag }, nowS)
}

/** May be left out for a zone with one key for both purposes. */
function roleOf({ role: text, algorithm }: RollChoices, { keys }: Keyring): Role {
  if (text === 'csk' || text === 'ksk' || text === 'zsk') return text
  if (text === undefined && keys.some(({ role, state }) => role === 'csk' && state === 'active')) return 'csk'
  // A KSK and a ZSK change their algorithm together.
  if (text === undefined && algorithm !== undefined) return 'ksk'
  throw new Fault(
    'input/invalid',
    text === undefined
      ? 'the zone has a KSK and a ZSK; --role is required'
      : `--role ${text} is not supported`,
    {
      hint: 'Use --role ksk or --role zsk.',
    },
  )
}

function methodOf(text: string): Method {
  if (text === 'pre-publish' || text === 'double-signature' || text === 'double-ds') return text
  throw new Fault('input/invalid', `--method ${text} is not supported`, {
    hint: 'Use pre-publish, double-signature or double-ds.',
  })
}

async function listOf({ keys }: ZoneKeys, ring: Keyring): Promise<ZoneKeyList> {
  return { zone: nameText(ring.zone), folder: keys.folder, ring, ...(await parentRecords(keys, ring)) }
}
