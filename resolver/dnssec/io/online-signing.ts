// Signs answers with keys on this server, for operators who run all name servers of a zone.
//
// All servers use copies of one key folder and only read it. `inxt domain zone keys --advance` moves keys to their next
// state on one machine; if each server did so by its own clock, answers would have different keys. Changes of the key
// ring take effect within a minute. If it becomes unreadable, the previous keys stay in use.

import { Fault, isFault } from '../../../base/fault.ts'
import { type Clock, oncePerTurn, realClock } from '../../../base/io/clock.ts'
import { passphraseVariable } from '../../../base/io/environment-variables.ts'
import { startInterval } from '../../../base/io/interval.ts'
import type { Log } from '../../../base/io/log.ts'
import { configuredPassphrase } from '../../../base/io/passphrase.ts'
import { type Name, nameText } from '../../wire/name.ts'
import type { ReadZone, ZoneFile } from '../../zone/io/zone-files.ts'
import type { Rrset } from '../../zone/rrset.ts'
import type { Zone } from '../../zone/zone.ts'
import type { Keyring } from '../keyring.ts'
import { type SiteAnswers, signOnline } from '../online-signed-zone.ts'
import { createOnlineSigner, defaultOnlineOptions, type OnlineSigner } from '../online-signer.ts'
import { usesOf } from '../rollover.ts'
import { keySets } from '../sign-zone.ts'
import { openKeyFolder, readKeys } from './key-folder.ts'

export interface OnlineSigning extends Disposable {
  /**
   * Returns `zone`, which must have the apex of the keys, with signed answers. Key changes apply to it automatically.
   */
  sign(zone: Zone, site?: SiteAnswers): Zone
}

interface Signers {
  readonly signer: OnlineSigner
  readonly keySigner: OnlineSigner
  readonly keySets: readonly Rrset[]
}

const reloadIntervalMs = 60_000

/**
 * Returns undefined if the folder has no keys of `apex` (lower case). Faults: config/unreadable, config/invalid,
 * state/broken, wallet/locked for an encrypted key without a passphrase.
 */
export async function openOnlineSigning(
  folder: string,
  apex: Name,
  log: Log,
  clock: Clock = realClock,
): Promise<OnlineSigning | undefined> {
  const keys = openKeyFolder(folder, apex, {
    forOpening: passphraseOf,
    forSealing: async () => undefined,
  })
  let ring = await keys.readRing()
  if (ring === undefined) return undefined
  let signers = await signersOf(ring)
  async function signersOf(ring: Keyring): Promise<Signers> {
    const held = await readKeys(keys, ring)
    const uses = held.map(({ key, state }) => ({ key, ...usesOf(state, ring.keys) }))
    const signer = (wanted: 'signsZone' | 'signsKeys'): OnlineSigner => {
      const selected = uses.filter(use => use[wanted]).map(({ key }) => key)
      if (selected.length > 0) return createOnlineSigner({ ...defaultOnlineOptions, keys: selected })
      throw new Fault('config/invalid', `${folder} has no active key of ${nameText(apex)}`)
    }
    const sets = keySets({ apex, keys: uses, dnskeyTtlS: ring.timing.dnskeyTtlS })
    return { signer: signer('signsZone'), keySigner: signer('signsKeys'), keySets: sets }
  }
  const reloadKeys = async (): Promise<void> => {
    try {
      const now = await keys.readRing()
      if (now === undefined || JSON.stringify(now.keys) === JSON.stringify(ring?.keys)) return
      signers = await signersOf(now)
      ring = now
      log.info({ zone: nameText(apex), keys: now.keys }, 'the keys of a zone changed')
    } catch (error) {
      if (!isFault(error)) throw error
      log.error(
        { zone: nameText(apex), what: error.message },
        'reading the keys failed; the previous keys stay in use',
      )
    }
  }
  const logBug = (err: unknown): void => log.error({ err, zone: nameText(apex) }, 'reloading the keys failed')
  const nowS = oncePerTurn(() => Math.floor(Date.now() / 1000))
  const end = startInterval(reloadIntervalMs, reloadKeys, logBug, clock)
  return {
    sign: (zone, site) =>
      signOnline(zone, {
        denial: 'compact',
        get signer() {
          return signers.signer
        },
        get keySigner() {
          return signers.keySigner
        },
        get keySets() {
          return signers.keySets
        },
        nowS,
        ...(site && { site }),
      }),
    [Symbol.dispose]: end,
  }
}

/** A server cannot ask for the passphrase. */
async function passphraseOf(file: string): Promise<string> {
  const given = await configuredPassphrase({ file: undefined })
  if (given !== undefined) return given
  throw new Fault('wallet/locked', `${file} is encrypted, and no passphrase is set`, {
    hint: `Set ${passphraseVariable}.`,
  })
}

export interface SigningReads extends Disposable {
  readonly read: ReadZone
}

/**
 * Wraps `read` so that zones with keys in `folder` sign their answers. Faults as for `openOnlineSigning`, and
 * config/unreadable if it has keys of no zone.
 */
export async function signWhileServing(
  folder: string,
  files: readonly ZoneFile[],
  read: ReadZone,
  log: Log,
): Promise<SigningReads> {
  const signings = new Map<Name, OnlineSigning>()
  for (const { apex } of files) {
    const signing = await openOnlineSigning(folder, apex, log)
    if (signing !== undefined) signings.set(apex, signing)
  }
  if (signings.size === 0) {
    throw new Fault('config/unreadable', `${folder} has no keys of any of the zones`, {
      hint: 'Create them with `inxt domain zone keys --make --zone ZONE --keys FOLDER`.',
    })
  }
  return {
    async read(file, known) {
      const version = await read(file, known)
      const signing = signings.get(file.apex)
      if (version === undefined || signing === undefined) return version
      if (version.zone.denial !== undefined) {
        throw new Fault('config/invalid', `${file.file} is signed already, so it cannot be signed online`)
      }
      return { ...version, zone: signing.sign(version.zone) }
    },
    [Symbol.dispose]() {
      for (const signing of signings.values()) signing[Symbol.dispose]()
    },
  }
}
