// Shared by the `inxt domain zone` commands: opens the key folder with prompts, and prints its keys.

import { Fault } from '../../../base/fault.ts'
import { type KeyPassphrases, openKeys, type ZoneKeys } from '../../../client/domains/zone-keys.ts'
import { dnskeyText } from '../../../resolver/changes/change-key.ts'
import { dataOf } from '../../../resolver/dnssec/canonical-form.ts'
import { digestTypes, dsBytes, type PublicKey } from '../../../resolver/dnssec/dnskey.ts'
import type { KeyFolder } from '../../../resolver/dnssec/io/key-folder.ts'
import { algorithmOf, type Keyring } from '../../../resolver/dnssec/keyring.ts'
import { nextStateAtS, usesOf, waitReason } from '../../../resolver/dnssec/rollover.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { nameText } from '../../../resolver/wire/name.ts'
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

/** Faults: those of `openKeys`. */
export function openZoneKeys(options: KeyOptions): Promise<ZoneKeys> {
  return openKeys(options, passphrases(options))
}

/** Asks for each passphrase only once. */
function passphrases({ passphraseFile, seal }: KeyOptions): KeyPassphrases {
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
