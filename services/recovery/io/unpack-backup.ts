// Turns the archive of `inxt edge backup` into the files of an edge on this machine, in the stage of a restore.
//
// The archive does not choose where files go: they are written to the data folder, the settings file and the drop-in
// folder of the service only.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { listed } from '../../../base/text/counted.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { withSettings } from '../../../config/edit-settings.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { type Addresses, networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { privateKeySigner } from '../../../registry-contract/io/wallet/key-signer.ts'
import { privateKeyOf } from '../../../registry-contract/io/wallet/private-key.ts'
import { readWalletKey } from '../../../registry-contract/io/wallet/wallet-file.ts'
import type { Author } from '../../../resolver/changes/change-key.ts'
import { type ArchiveKeys, type Manifest, readArchive } from '../../backups/io/archive.ts'
import { backupParts } from '../../backups/io/feature-backups.ts'
import { layState, newerInState } from '../../backups/io/lay-state.ts'
import type { TeamState } from '../../backups/state-changes.ts'
import { type Original, writeRestoreMark } from '../../chain/restore-mark.ts'
import { decodeRoot } from '../../live-network.ts'
import { requestEpoch } from '../../partners/epochs/epoch-file.ts'
import { compareWithPartners, findNewerStates } from '../../partners/io/newer-state.ts'
import { openWire } from '../../partners/io/open-wire.ts'
import type { PartnerWire } from '../../partners/partner-wire.ts'
import { labelOfTenure } from '../../tenures.ts'
import { placeNamedFiles } from './fit-settings.ts'
import { completeVersion, newerAtPartners, type SavedPartners } from './restored-copies.ts'
import { raiseSerials, recordsWith } from './restored-zones.ts'
import { readSavedNames } from './saved-names.ts'

/** What the partner that has the archive knows of later changes. */
interface AtPartner {
  /** The key that has fetched the archive. */
  readonly seed?: string
  readonly state?: TeamState
  readonly whyNoState?: string
  readonly isNewestBackup: boolean
  readonly isStalled: boolean
}

export interface UnpackRequest {
  readonly file: string
  readonly keys?: ArchiveKeys
  readonly atPartner?: AtPartner
  /** The folder that the edge will have. */
  readonly data: string
}

/** The steps that depend on the machine, or on its operator. `unpacked` is the data folder in the stage. */
export interface Machine {
  /** Returns the server that the restore would replace. Throws a Fault unless the backup may be restored here. */
  admit(unpacked: string, original: Original, settings: Settings, manifest: Manifest): Promise<Original>
  /** Gives the settings in `text` the addresses of this machine. */
  readdress(unpacked: string, text: string, settings: Settings): Promise<Readdressed>
  partnersIn(unpacked: string): Promise<SavedPartners>
  passphraseOf(keyFile: string): Promise<string>
}

interface Readdressed {
  readonly text: string
  readonly changes: Readonly<Record<string, string>>
  /** Absent in an open network, where other edges have the zones and sites. */
  readonly privateNetwork?: Addresses
}

export interface Unpacked extends Pick<Manifest, 'without' | 'lost'> {
  /** Time of the files, databases and volumes. */
  readonly createdAt: string
  /** Time of all else. Absent unless that is the newest state at a partner. */
  readonly stateAt?: string | undefined
  /** Says what has changed since the restored time, or why the partner cannot tell. */
  readonly lostChanges?: string | undefined
  /** Sentences on partners that could not be asked. */
  readonly doubts?: readonly string[]
  /** Settings that differ from those in the backup. */
  readonly changes: Readonly<Record<string, string>>
  /** Applications whose volumes were restored. */
  readonly volumes: readonly string[]
  /** Live versions whose files neither the backup nor a partner has. */
  readonly missingVersions: readonly { readonly site: string; readonly root: string }[]
  /** Records that contain an address of the old server. */
  readonly oldRecords: readonly string[]
  /** Sentences on what is newer at the partners. */
  readonly partnerNotes: readonly string[]
}

/** Returns the text of the new settings, and what the restore has to report. The result is a test restore. */
export async function unpackBackup(stage: string, request: UnpackRequest, machine: Machine) {
  const unpacked = join(stage, 'data')
  const manifest = await readArchive({ path: request.file, keys: request.keys }, stage)
  const { createdAt, without, lost } = manifest
  const { stateAt, lostChanges } = await catchUp(stage, createdAt, request.atPartner)
  const config = join(stage, 'edge.json')
  const { settings, converted } = await readSettings({ config, mayBeOld: true, set: [] })
  const ofBackup = { ...publicEdgeAddress(settings), wasRunning: false }
  const original = await machine.admit(unpacked, ofBackup, settings, manifest)
  await using stack = new AsyncDisposableStack()
  const wire = openWire({ settings, folder: unpacked, stack })
  // The edge reports a damaged table.
  const partners = (await machine.partnersIn(unpacked).catch(withoutFault)) ?? {
    active: [],
    rowOf: () => undefined,
  }
  const later =
    request.atPartner === undefined
      ? await compareWithPartners(wire, partners.active, stage, Date.parse(createdAt))
      : { lostChanges, doubts: [] }
  const others = stateAt ? partners.active.filter(({ seed }) => seed !== request.atPartner?.seed) : []
  const date = Math.max(Date.parse(createdAt) || 0, stateAt ? Date.parse(stateAt) : 0)
  const { ahead, silent } = await findNewerStates(wire, others, stage, date)
  const paths = await placeNamedFiles(settings, manifest, stage, request.data)
  const placed = withSettings(converted?.text ?? (await readTextFile(config)), paths)
  const { text, changes, privateNetwork } = await machine.readdress(unpacked, placed, settings)
  await rm(join(unpacked, 'edge.json'), { force: true })
  await writeRestoreMark(unpacked, original)
  const compared = [...partners.active.filter(one => !others.includes(one)), ...ahead, ...silent]
  await requestEpoch(unpacked, {
    restoredFrom: Object.fromEntries(compared.map(({ id }) => [id, date])),
    predecessors: [original, ofBackup],
  })
  if (manifest.volumes.length > 0 && !backupParts.some(part => part.addVolumes))
    throw new Fault('input/invalid', 'the backup has volumes, and this program was built without containers')
  for (const part of backupParts) await part.restore?.(stage, manifest, settings)
  const restored: Unpacked = {
    createdAt,
    stateAt,
    lostChanges: later.lostChanges,
    doubts: [...later.doubts, ...silent.map(({ name }) => unasked(name))],
    changes: { ...paths, ...changes },
    volumes: manifest.volumes.map(({ tenure }) => labelOfTenure(tenure)),
    without,
    lost,
    missingVersions: [],
    oldRecords: [],
    partnerNotes: [],
  }
  if (privateNetwork === undefined) return { text, restored }
  const elsewhere = ahead.map(({ name }) => `${name} has a newer state, so restore from that partner instead`)
  const allLost = [later.lostChanges, ...elsewhere].filter(Boolean).join('; ') || undefined
  const ofTeam = await restoreTeam(unpacked, privateNetwork, settings, restored, {
    ...machine,
    wire,
    partners,
  })
  return { text, restored: { ...restored, ...ofTeam, lostChanges: allLost } }
}

const unasked = (partner: string): string =>
  `${partner} could not be asked, and may have a newer state. If so, it keeps that state, and ` +
  '`inxt partner list` says that its backups have stopped.'

const stalled =
  'the partner got no later changes: an administrator who had the recovery key was removed, the key was being ' +
  'replaced, backups had paused, or the state was too large'

/** Lays the state over the backup in `stage` if it fits. */
export async function catchUp(
  stage: string,
  createdAt: string,
  atPartner: AtPartner | undefined,
): Promise<Pick<Unpacked, 'stateAt' | 'lostChanges'>> {
  if (atPartner === undefined) return {}
  const { state, whyNoState, isNewestBackup, isStalled } = atPartner
  if (whyNoState !== undefined) return { lostChanges: whyNoState }
  const unsent = isStalled ? { lostChanges: stalled } : {}
  if (state === undefined) return isNewestBackup ? { stateAt: createdAt, ...unsent } : unsent
  if (isNewestBackup && (await layState(state, stage)))
    return { stateAt: new Date(state.createdAt).toISOString(), ...unsent }
  const newer = await newerInState(state, stage)
  const sentences = [
    isNewestBackup && 'the later changes come from another of your servers, and do not fit this backup',
    newer.length > 0 && `changed since this backup: ${listed(newer)}`,
    isStalled && stalled,
  ]
  return { lostChanges: sentences.filter(Boolean).join('; ') || undefined }
}

async function restoreTeam(
  data: string,
  addresses: Addresses,
  settings: Settings,
  { createdAt, stateAt, changes }: Unpacked,
  {
    passphraseOf,
    wire,
    partners,
  }: Machine & { readonly wire: PartnerWire; readonly partners: SavedPartners },
): Promise<Pick<Unpacked, 'missingVersions' | 'oldRecords' | 'partnerNotes'>> {
  const network = networkIdOf(addresses)
  await raiseSerials(data, network, Date.now(), serverAuthor(data, addresses, passphraseOf))
  const old = (['edge.address', 'edge.ipv6'] as const).flatMap(name =>
    name in changes && settings[name] ? settings[name].toLowerCase() : [],
  )
  const missingVersions: { site: string; root: string }[] = []
  const names = stateAt === undefined ? [] : (await readSavedNames(data, addresses)).registry.names()
  for (const { label: site, contenthash } of names) {
    const root = contenthash === '0x' ? undefined : decodeRoot(contenthash)
    if (root !== undefined && !(await completeVersion(wire, partners, data, root)))
      missingVersions.push({ site, root })
  }
  // With these files, the edge would serve an earlier version in place of a missing one, which may lack its login.
  for (const name of missingVersions.length > 0 ? ['versions.json', 'registry.bin', 'changes.bin'] : [])
    await rm(join(data, name), { force: true })
  return {
    missingVersions,
    oldRecords: await recordsWith(data, network, old),
    partnerNotes: await newerAtPartners(wire, partners, Date.parse(createdAt)),
  }
}

/** Each server of a private network is an administrator. */
export function serverAuthor(
  data: string,
  addresses: Addresses,
  passphraseOf: Machine['passphraseOf'],
): Author {
  const file = join(data, 'operator.json')
  const open = async () => {
    const key = await readWalletKey(file, { ...addresses, passphrase: () => passphraseOf(file) })
    return privateKeySigner(`0x${toHex(await privateKeyOf(key))}`)
  }
  let signer: ReturnType<typeof open> | undefined
  return { by: 'owner', sign: async text => (await (signer ??= open())).signMessage(text) }
}
