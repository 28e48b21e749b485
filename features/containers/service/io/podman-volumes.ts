// Takes over volumes as release 0.2.0 stored them: a volume of Podman, and an encrypted archive from another machine.
//
// No step of migrations/ can do this: only the hosting runtime reads Podman's store, and only a published version has
// the key of the archives. So it happens when the volumes open.

import { createReadStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readJson } from '../../../../base/io/file.ts'
import type { Host } from '../../../../services/host.ts'
import { volumePattern, volumesOf } from '../application.ts'
import type { Deployment } from '../deployment.ts'
import type { Runtime } from '../privileged/client.ts'
import { volumeOperations } from '../privileged/volume-operations.ts'
import { decryptArchive } from './volume-archive.ts'
import type { VolumeStore } from './volume-store.ts'

export const earlierStateFile = 'state.json'
const hashPattern = /^[0-9a-f]{64}$/

interface VolumeSnapshot {
  readonly at: number
  readonly hashes: Readonly<Record<string, string>>
}

interface Migration {
  readonly host: Host
  readonly runtime: Runtime
  readonly store: VolumeStore
  readonly folder: string
}

/** Moves the old volumes to the disk, and deletes them afterwards. Faults: app/failed, bytes/*. */
export async function migrateVolumes(migration: Migration, deployment: Deployment): Promise<void> {
  const { host, runtime, store, folder } = migration
  const file = join(folder, earlierStateFile)
  const { snapshot, isOwn } = ((await readJson(file)) ?? {}) as { snapshot?: unknown; isOwn?: boolean }
  if (!isSnapshot(snapshot)) return
  const { tenure, application } = deployment
  const names = [...Object.keys(snapshot.hashes), ...volumesOf(application)]
  const stored = isOwn === true ? await runtime.call(volumeOperations.listEarlier, { tenure }) : []
  const own = stored.filter(name => names.includes(name))
  const hasKey = application.volumeKeys?.[host.peers.self] !== undefined
  // A later deployment has gone on without this machine. A rollback brings the key of its archives back.
  if (!hasKey && Object.keys(snapshot.hashes).some(name => !own.includes(name))) return
  // The volumes have more than their last archive.
  const at = snapshot.at + Number(own.length > 0)
  if (at > (store.copies.at(-1)?.index ?? 0)) await adopt(migration, deployment, { ...snapshot, at }, own)
  await rm(file)
  await runtime.call(volumeOperations.deleteEarlier, { tenure })
  for (const name of await readdir(folder))
    if (hashPattern.test(name)) await rm(join(folder, name), { force: true })
}

/** Podman has the volumes in `own`, which need no archive. */
async function adopt(
  { host, store, folder }: Migration,
  deployment: Deployment,
  { at, hashes }: VolumeSnapshot,
  own: readonly string[],
): Promise<void> {
  const bytesMax = 2 * host.settings['hosting.volumeBytesMax']
  await using draft = await store.draft({ isLimited: false })
  for (const name of own) await draft.importEarlier(name)
  for (const [name, hash] of Object.entries(hashes).filter(([name]) => !own.includes(name))) {
    const archive = join(folder, `${name}.tar`)
    await decryptArchive(join(folder, hash), archiveKey(host, deployment), archive, bytesMax)
    await draft.import(name, createReadStream(archive)).finally(() => rm(archive))
  }
  const { epoch = 0, members = [] } = store.copies.at(-1) ?? {}
  await draft.apply({ epoch, index: at, members })
}

/** Opens the key that the owner encrypted for this machine. Fault bytes/malformed. */
function archiveKey({ peers }: Host, { name, application }: Deployment): Uint8Array {
  const box = Buffer.from(application.volumeKeys?.[peers.self] ?? '', 'base64url')
  return peers.open(box, `volumes of ${name}`)
}

/** The names become paths, and another machine may have chosen them. */
function isSnapshot(value: unknown): value is VolumeSnapshot {
  const { at, hashes } = (value ?? {}) as Partial<VolumeSnapshot>
  const all = Object.entries(hashes ?? {})
  const isValid = ([volume, hash]: readonly [string, unknown]): boolean =>
    volumePattern.test(volume) && hashPattern.test(`${hash}`)
  return Number.isSafeInteger(at) && all.length > 0 && all.every(isValid)
}
