// Prepares the publication of a folder that may belong to a project, for the command and for the library.

import { resolve } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { previews } from '../../edge/sites/environment-file.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { FolderRequest } from '../publish/hash-and-upload.ts'
import { type Project, requireSupported } from './project.ts'

export interface PreparedFolder
  extends Pick<
    FolderRequest,
    'folder' | 'generated' | 'omitted' | 'bundled' | 'secretFolders' | 'lostProtections' | 'unreadRules'
  > {
  /** Notes on what was changed or ignored in converting the project to a site. */
  readonly notes: readonly string[]
}

export interface FolderOptions {
  /** Skip features that edges cannot run, instead of failing the publication. */
  readonly skipUnsupported?: boolean | undefined
  readonly encrypt?: boolean | undefined
}

/** One of `project` and `folder` must be given. Faults: publish/unsupported, and those of `Project.site`. */
export async function prepareFolder(
  project: Project | undefined,
  folder: string | undefined,
  { skipUnsupported, encrypt }: FolderOptions,
): Promise<PreparedFolder> {
  const {
    unsupported,
    notes,
    lostProtections = [],
    ...site
  } = (await project?.site(folder)) ?? {
    folder: folder!,
    unreadRules: ['firebase.json', 'staticwebapp.config.json'].map(file => resolve(folder!, '..', file)),
    notes: [],
    unsupported: [],
  }
  if (!skipUnsupported) requireSupported({ unsupported })
  if (encrypt && 'generated' in site && site.generated?.has(optionsFile))
    throw new Fault(
      'input/invalid',
      'an encrypted site cannot have functions, because edges cannot read them',
      {
        hint: 'Publish it without --encrypt, and let a middleware check the visitors.',
      },
    )
  const guards = unsupported.flatMap(({ what, advice, guard }) =>
    guard === undefined
      ? []
      : { name: guard, what: `Edges cannot run ${what}, which may protect the site`, advice },
  )
  const folders = [site.folder, project?.root ?? [], '.'].flat().map(path => resolve(path))
  return {
    ...site,
    lostProtections: [...lostProtections, ...guards],
    secretFolders: [...new Set(folders)],
    notes: [...unsupported.map(({ what }) => `left out: ${what}`), ...notes],
  }
}

/** Names the environment whose values a preview has, unless they are those of the live version. */
export function environmentOf({ isWorker, target: { env, liveEnv } }: Project): string | undefined {
  // The build of a Worker learns neither that it is a preview nor its address.
  return isWorker && env === liveEnv ? undefined : (env ?? previews)
}
