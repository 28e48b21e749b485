// Reads from the files of a version what its smoke test must know.

import type { CID } from 'multiformats/cid'
import { validFileText } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { fileLimits } from '../../base/io/file.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { VersionFiles } from '../../edge/sites/missing-pages.ts'
import { proxyFileName } from '../../edge/sites/proxy-file.ts'
import { parseRedirects } from '../../edge/sites/redirects.ts'
import { parseNamedPaths, smokeTestFile } from '../../edge/sites/smoke-test-paths.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'

export interface VersionTraits {
  readonly hasFunctions: boolean
  /** False for a version of plain files, which cannot cause a server error, and for an application. */
  readonly needsTest: boolean
  readonly named: readonly string[]
}

/** Fetches each block once. The functions throw the Faults of `get`, and bytes/too-large. */
export function versionFiles(get: GetBlock, root: CID): VersionFiles {
  const blocks = new Map<string, ReturnType<GetBlock>>()
  const cached: GetBlock = cid => {
    const key = formatCid(cid)
    return blocks.getOrInsertComputed(key, () => get(cid))
  }
  return {
    read: path => readSiteFile(cached, root, path, fileLimits.text),
    async resolve(path) {
      const found = await resolvePath(cached, root, path)
      return found.kind === 'missing' ? found : { ...found, cid: formatCid(found.cid) }
    },
  }
}

/** Throws the Faults of `files`. */
export async function traitsOf(files: VersionFiles): Promise<VersionTraits> {
  const has = async (path: string): Promise<boolean> => (await files.resolve(path)).kind === 'file'
  const textOf = async (path: string) => validFileText((await files.read(path)) ?? new Uint8Array()) ?? ''
  const [hasFunctions, hasProxyFile, isApplication, redirects, named] = await Promise.all([
    has(optionsFile),
    has(proxyFileName),
    has(applicationFile),
    textOf('_redirects'),
    textOf(smokeTestFile).catch(error => (isFault(error, 'bytes/too-large') ? '' : Promise.reject(error))),
  ])
  const mayFail = hasFunctions || hasProxyFile || parseRedirects(redirects).redirects.origins.length > 0
  // An application starts after its version is live, and its health checks judge it.
  return { hasFunctions, needsTest: mayFail && !isApplication, named: parseNamedPaths(named).paths }
}
