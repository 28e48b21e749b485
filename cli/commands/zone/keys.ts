// `inxt domain zone keys|roll`: shows the keys of a zone and replaces them.
//
// A rollover begins here and continues whenever the zone is signed. Only the change at the parent needs a person, who
// runs `--ds-seen` when the new DS is published. So no background process is needed, and no waiting period can be
// skipped.

import { Fault } from '../../../base/fault.ts'
import { requireNoOtherKeys } from '../../../client/domains/known-keys.ts'
import { firstRing, parseAlgorithm, type ZoneKeys } from '../../../client/domains/zone-keys.ts'
import { algorithmOf, type Keyring } from '../../../resolver/dnssec/keyring.ts'
import {
  advance,
  defaultMethod,
  dsSeen,
  type Method,
  type Role,
  requireRollable,
  rollTo,
  timingOfUnknownZone,
} from '../../../resolver/dnssec/rollover.ts'
import { nameText } from '../../../resolver/wire/name.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import {
  type KeyOptions,
  keyHead,
  keyRows,
  openZoneKeys,
  parentRecords,
  printParentRecords,
  ringOf,
} from './open-keyring.ts'

export interface KeysOptions extends KeyOptions {
  /** Makes the first keys, for servers that sign online. */
  readonly make: boolean
  readonly split: boolean
  readonly algorithm: string
  /** Moves keys that are due to their next state. */
  readonly advance: boolean
}

export async function zoneKeys(options: KeysOptions): Promise<void> {
  await using session = await openZoneKeys(options)
  await printKeys(session, await ringFor(session, options), options.json)
}

export async function ringFor(session: ZoneKeys, options: KeysOptions): Promise<Keyring> {
  if (options.make) {
    if (session.ring === undefined) {
      await requireNoOtherKeys(session.apex, session.keys.folder)
      return firstRing(session, parseAlgorithm(options.algorithm), options.split, timingOfUnknownZone)
    }
    throw new Fault('input/invalid', `${session.keys.folder} already has keys of ${nameText(session.apex)}`, {
      hint: 'Replace a key with `inxt domain zone roll`.',
    })
  }
  const ring = ringOf(session)
  if (!options.advance) return ring
  const keys = advance(ring.keys, ring.timing, session.nowS)
  const next = { ...ring, keys, usedAtS: session.nowS }
  await session.keys.writeRing(next)
  return next
}

export interface RollOptions extends KeyOptions {
  readonly role?: string
  readonly method?: string
  /** By default, the new key has the algorithm of the old one. */
  readonly algorithm?: string
  readonly dsSeen: boolean
}

export async function zoneRoll(options: RollOptions): Promise<void> {
  await using session = await openZoneKeys(options)
  await printKeys(session, await roll(session, options), options.json)
}

/** Begins a rollover, or records that the parent has the new DS. Returns the key ring as written. */
export async function roll(session: ZoneKeys, options: RollOptions): Promise<Keyring> {
  const ring = ringOf(session)
  const keys = options.dsSeen ? dsSeen(ring.keys, session.nowS) : await begin(session, ring, options)
  const next = { ...ring, keys, usedAtS: session.nowS }
  await session.keys.writeRing(next)
  return next
}

async function begin(
  { keys, nowS }: ZoneKeys,
  ring: Keyring,
  options: RollOptions,
): Promise<Keyring['keys']> {
  const role = roleOf(options, ring)
  const active = ring.keys.find(key => key.role === role && key.state === 'active')
  const now = active === undefined ? ring.algorithm : algorithmOf(ring, active)
  const next = options.algorithm === undefined ? now : parseAlgorithm(options.algorithm)
  const method = options.method === undefined ? defaultMethod(role) : methodOf(options.method)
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
function roleOf({ role: text, algorithm }: RollOptions, { keys }: Keyring): Role {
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

async function printKeys({ keys }: ZoneKeys, ring: Keyring, asJson: boolean): Promise<void> {
  const forParent = await parentRecords(keys, ring)
  const zone = nameText(ring.zone)
  if (asJson) {
    const found = { zone, folder: keys.folder, algorithm: ring.algorithm, keys: ring.keys, ...forParent }
    printJson(found)
    return
  }
  const terminal = createTerminal()
  terminal.line(`\n  zone     ${zone}`)
  terminal.line(`  folder   ${keys.folder}\n`)
  terminal.table(keyHead, keyRows(ring))
  terminal.line('\n  DS records for the parent:\n')
  printParentRecords(terminal, forParent)
  terminal.line()
}
