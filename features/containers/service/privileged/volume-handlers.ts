// The part of the hosting runtime that keeps volumes: carries out the operations of volume-operations.ts.

import { existsSync } from 'node:fs'
import { chown, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { completeTar } from '../../../../base/complete-tar.ts'
import { isFault } from '../../../../base/fault.ts'
import { makeFolder, unlessMissing } from '../../../../base/io/file.ts'
import { diskProblem } from '../io/loop-disk.ts'
import { runTool } from '../io/run-tool.ts'
import { archiveVolume, extractVolume, openUserNamespace } from '../io/volume-archive.ts'
import { firstUser } from './container-users.ts'
import { type Handler, handle, type RuntimeContext } from './operation.ts'
import { VolumeDisk } from './volume-disk.ts'
import { checked, copiesFile } from './volume-files.ts'
import { volumeOperations } from './volume-operations.ts'

/** The volumes of Podman that podman-volumes.ts converts, named `<tenure>.<volume>`. */
export interface EarlierVolumes {
  readonly volumesFolder: string
  removeVolumes(names: readonly string[]): Promise<void>
}

export interface RuntimeVolumes {
  readonly handlers: readonly Handler[]
  /** `fill` creates a missing volume at the path that it gets. Fault app/failed. */
  volumeFolder(tenure: string, name: string, fill: (folder: string) => Promise<void>): Promise<string>
  unmountAll(): Promise<void>
}

export async function openVolumes(
  context: Pick<RuntimeContext, 'folder'>,
  podman: EarlierVolumes,
): Promise<RuntimeVolumes> {
  const folder = join(context.folder, 'volumes')
  await makeFolder(folder, 0o700)
  const disks = new Map<string, VolumeDisk>()
  const diskOf = (tenure: string): VolumeDisk =>
    disks.get(tenure) ?? disks.set(tenure, new VolumeDisk(join(folder, tenure))).get(tenure)!
  const earlierOf = async (tenure: string): Promise<string[]> =>
    (await namesIn(podman.volumesFolder)).filter(name => name.startsWith(`${tenure}.`))
  const earlierFolder = (name: string): string => join(podman.volumesFolder, name, '_data')
  const handlers = handle(volumeOperations, {
    list: async () => ({
      tenures: (await namesIn(folder)).filter(tenure => existsSync(join(folder, tenure, copiesFile))),
      problem: (await diskProblem('btrfs')) ?? '',
    }),
    open: ({ tenure, bytesMax }) => diskOf(tenure).open(bytesMax),
    state: ({ tenure }) => diskOf(tenure).state(),
    close: ({ tenure }) => diskOf(tenure).close(),
    async delete({ tenure }) {
      await podman.removeVolumes(await earlierOf(tenure))
      await diskOf(tenure).delete()
    },
    restore: ({ tenure, bytesMax }) => diskOf(tenure).restore(bytesMax),
    fit: ({ tenure, bytesMax }) => diskOf(tenure).fit(bytesMax),
    hasChanged: ({ tenure }) => diskOf(tenure).hasChanged(),
    add: ({ tenure, about }) => diskOf(tenure).add(about),
    remove: ({ tenure, ids }) => diskOf(tenure).remove(ids),
    send: ({ tenure, id, base }, { send }) => diskOf(tenure).send(id, base, send),
    receive: ({ tenure, id, bytesMax }, { input }) => diskOf(tenure).receive(id, input, bytesMax),
    keep: ({ tenure, copy }) => diskOf(tenure).keep(copy),
    draft: ({ tenure, bytesMax, isLimited }) => diskOf(tenure).draft(bytesMax, isLimited),
    snapshot: ({ tenure }) => diskOf(tenure).snapshot(),
    export: ({ tenure, draft, volume }, { send }) =>
      diskOf(tenure).withDraft(draft, async from => {
        using users = await openUserNamespace()
        await archiveVolume(users.pid, await checked(join(from, volume)), async archive => {
          for await (const part of archive) await send(part)
        })
      }),
    import: ({ tenure, draft, volume }, { input }) =>
      diskOf(tenure).withDraft(draft, to => unpack(input, join(to, volume))),
    replace: ({ tenure, draft, about, bytesMax, only }) =>
      diskOf(tenure).replace(draft, about, bytesMax, only),
    discard: ({ tenure, draft }) => diskOf(tenure).discard(draft),
    listEarlier: async ({ tenure }) =>
      (await earlierOf(tenure))
        .filter(name => existsSync(earlierFolder(name)))
        .map(name => name.slice(tenure.length + 1)),
    importEarlier: ({ tenure, draft, volume }) =>
      diskOf(tenure).withDraft(draft, async to => {
        // `cp` would follow the links of a volume that is there already.
        await mkdir(join(to, volume))
        await runTool('cp', '--archive', '-T', earlierFolder(`${tenure}.${volume}`), join(to, volume))
      }),
    deleteEarlier: async ({ tenure }) => podman.removeVolumes(await earlierOf(tenure)),
  })
  return {
    handlers,
    volumeFolder: (tenure, name, fill) => diskOf(tenure).volume(name, fill),
    async unmountAll() {
      for (const tenure of await namesIn(folder)) await diskOf(tenure).close()
    },
  }
}

async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(unlessMissing)) ?? []
}

async function unpack(input: AsyncIterable<Uint8Array>, folder: string): Promise<void> {
  await mkdir(folder)
  await chown(folder, firstUser, firstUser)
  using users = await openUserNamespace()
  const archive = Readable.from(completeTar(input))
  // tar does not notice every broken input, and cannot name the cause.
  await extractVolume(users.pid, archive, folder).finally(() => {
    if (isFault(archive.errored)) throw archive.errored
  })
}
