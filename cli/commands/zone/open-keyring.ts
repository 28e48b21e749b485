// Shared by the `inxt domain zone` commands: the zone's name, its key folder, and the key ring.
//
// By default, keys lie beside the user's settings and not beside the zone file, because that folder may be published.

import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { makeFolder } from '../../../base/io/file.ts'
import { lockFolder } from '../../../daemon/io/folder-lock.ts'
import { dnskeyText } from '../../../resolver/changes/change-key.ts'
import { type Algorithm, algorithms } from '../../../resolver/dnssec/algorithms.ts'
import { dataOf } from '../../../resolver/dnssec/canonical-form.ts'
import { digestTypes, dsBytes, type PublicKey } from '../../../resolver/dnssec/dnskey.ts'
import { type KeyFolder, openKeyFolder } from '../../../resolver/dnssec/io/key-folder.ts'
import { fileNameOf } from '../../../resolver/dnssec/key-file.ts'
import { algorithmOf, type Keyring, requireUsable } from '../../../resolver/dnssec/keyring.ts'
import {
  firstKey,
  nextStateAtS,
  type Role,
  type Timing,
  usesOf,
  waitReason,
} from '../../../resolver/dnssec/rollover.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { foldCase, type Name, nameText, parseName } from '../../../resolver/wire/name.ts'
import { dataText } from '../../../resolver/wire/presentation.ts'
import { choosePassphrase, readPassphrase } from '../../passphrase-prompt.ts'
import type { Terminal } from '../../terminal.ts'

export interface KeyOptions {
  readonly zone: string
  readonly keys?: string
  readonly passphraseFile?: string
  readonly seal?: boolean
  readonly trustClock?: boolean
  readonly json: boolean
}

export interface ZoneKeys extends AsyncDisposable {
  readonly apex: Name
  readonly keys: KeyFolder
  /** It is undefined if the zone has no keys yet. */
  readonly ring: Keyring | undefined
  readonly nowS: number
}

export function zoneOf(text: string): Name {
  return foldCase(parseName(text))
}

export function nowInS(): number {
  return Math.floor(Date.now() / 1000)
}

export function defaultKeyFolder(apex: Name): string {
  return join(settingsFolder(), 'zones', fileNameOf(apex).replace(/\.$/, '') || 'root')
}

/** Opens and locks the folder. Faults: state/locked, state/broken, config/invalid, config/unreadable. */
export async function openZoneKeys(options: KeyOptions): Promise<ZoneKeys> {
  const apex = zoneOf(options.zone)
  const folder = options.keys ?? defaultKeyFolder(apex)
  await makeFolder(folder, 0o700)
  const keys = openKeyFolder(folder, apex, passphrases(options))
  const unlock = await lockFolder(folder)
  try {
    const ring = await keys.readRing()
    const nowS = nowInS()
    if (ring !== undefined && options.trustClock !== true) requireUsable(ring, apex, nowS)
    return { apex, keys, ring, nowS, [Symbol.asyncDispose]: unlock }
  } catch (error) {
    await unlock()
    throw error
  }
}

/** Asks for each passphrase only once. */
function passphrases({ passphraseFile, seal }: KeyOptions): Parameters<typeof openKeyFolder>[2] {
  const source = { file: passphraseFile }
  let known: Promise<string> | undefined
  return {
    forOpening: file => (known ??= readPassphrase(source, file)),
    forSealing: async () => (seal ? (known ??= choosePassphrase(source)) : undefined),
  }
}

/** Returns the key ring. Throws Fault `config/unreadable` if the zone has no keys yet. */
export function ringOf({ ring, apex, keys }: ZoneKeys): Keyring {
  if (ring !== undefined) return ring
  throw new Fault('config/unreadable', `${keys.folder} has no keys of ${nameText(apex)}`, {
    hint: 'Use --keys to name the right folder, or make keys with `inxt domain zone sign`.',
  })
}

export interface ParentRecords {
  /** Each key has one with SHA-256 and one with SHA-384. */
  readonly ds: readonly string[]
  readonly parentDnskey: readonly string[]
}

/** Returns the records for the registrar, of the keys that the parent should publish. */
export async function parentRecords(keys: KeyFolder, ring: Keyring): Promise<ParentRecords> {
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

export function printParentRecords(terminal: Terminal, { ds, parentDnskey }: ParentRecords): void {
  for (const line of ds) terminal.line(`  ${line}`)
  terminal.line('\n  Some registrars take the key instead:\n')
  for (const line of parentDnskey) terminal.line(`  ${line}`)
}

function dsText(key: PublicKey, digestType: number): string {
  return `${nameText(key.zone)} IN DS ${dataText(dataOf(types.DS, dsBytes(key, digestType)), types.DS)}`
}

export function timeText(atS: number): string {
  return Number.isFinite(atS)
    ? `${new Date(atS * 1000).toISOString().slice(0, 16).replace('T', ' ')} UTC`
    : 'never'
}

/** Table rows for the keys: tag, role, state, since, next step. */
export function keyRows({ keys, timing }: Keyring): string[][] {
  return keys.map(key => {
    const dueAtS = nextStateAtS(key, timing)
    const due = dueAtS === undefined || key.state === 'generated' ? '' : `, from ${timeText(dueAtS)}`
    const waits = waitReason(key)
    return [
      `${key.tag}`,
      key.role,
      key.state,
      timeText(key.sinceS),
      waits === '' ? '' : `waits for ${waits}${due}`,
    ]
  })
}

export const keyHead = ['key', 'role', 'state', 'since', ''] as const

const algorithmsByName: ReadonlyMap<string, Algorithm> = new Map([
  ['p256', algorithms.ECDSAP256SHA256],
  ['p384', algorithms.ECDSAP384SHA384],
  ['ed25519', algorithms.ED25519],
  ['ed448', algorithms.ED448],
  ['rsasha256', algorithms.RSASHA256],
  ['rsasha512', algorithms.RSASHA512],
])

export function parseAlgorithm(text: string): Keyring['algorithm'] {
  const algorithm = algorithmsByName.get(text.toLowerCase())
  if (algorithm !== undefined) return algorithm
  throw new Fault('input/invalid', `--algorithm ${text} is not supported`, {
    hint: `Use ${[...algorithmsByName.keys()].join(', ')}.`,
  })
}

/** The key ring is written at once, so that the keys are not lost if signing fails. */
export async function firstRing(
  { apex, keys, nowS }: ZoneKeys,
  algorithm: Keyring['algorithm'],
  isSplit: boolean,
  timing: Timing,
): Promise<Keyring> {
  const roles: Role[] = isSplit ? ['ksk', 'zsk'] : ['csk']
  const made: ReturnType<typeof firstKey>[] = []
  for (const role of roles) {
    const tags = made.map(({ tag }) => tag)
    const { tag } = await keys.makeKey(algorithm, role, timing.dnskeyTtlS, tags)
    made.push(firstKey(tag, role, nowS))
  }
  const ring = { zone: apex, algorithm, keys: made, timing, usedAtS: nowS }
  await keys.writeRing(ring)
  return ring
}
