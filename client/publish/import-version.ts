// Rebuilds a published version from its folder, for `promote --folder` and `rollback --folder`.

import { Fault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { SelectionOptions } from '../../content/io/excluded-files.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { hashFiles, type Imported } from './hash-folder.ts'
import { type SealingOptions, sealPrivateFiles } from './seal-private-files.ts'

export type VersionFiles = SelectionOptions & Pick<SealingOptions, 'readLiveRedirects'>

/** Fault input/invalid unless the folder is this version, with private or with public code. */
export async function importVersion(
  folder: string,
  root: string,
  selection: VersionFiles,
  protectedPaths?: SealingOptions['protectedPaths'],
): Promise<{ imported: Imported; key?: Uint8Array }> {
  const scan = await scanFolder(folder, selection)
  const { withTrailingSlashes } = await import('../site-checks/trailing-slashes.ts')
  const sealings = [
    ...(protectedPaths ? [true, false].map(isCodePrivate => ({ isCodePrivate, protectedPaths })) : []),
    {},
    { readLiveRedirects: selection.readLiveRedirects },
  ]
  const files = await withTrailingSlashes(scan)
  const imported = await hashFiles(files)
  const found = formatCid(imported.root)
  if (found === root) return { imported }
  for (const sealing of sealings) {
    const { scan: encrypted, sealed } = await sealPrivateFiles(files, undefined, sealing)
    const again = encrypted !== files && (await hashFiles(encrypted))
    if (again && formatCid(again.root) === root)
      return { imported: again, ...(sealed && { key: sealed.key }) }
  }
  if (!scan.files.has(optionsFile))
    throw new Fault('input/invalid', `${folder} contains ${found}, not ${root}`, {
      hint: protectedPaths
        ? 'Check out the files of that version first. If another machine has encrypted some, use `inxt publish`.'
        : 'Check out the files of that version first.',
    })
  throw new Fault(
    'input/invalid',
    `${folder} is not the version ${root}, or another machine has encrypted its code`,
    {
      hint: 'Check out the files of that version, and publish them with `inxt publish`.',
    },
  )
}
