// Reads from the public files of a stored version how it protects its code and its pages.

import type { CID } from 'multiformats/cid'
import * as v from 'valibot'
import { validFileText } from '../../base/bytes.ts'
import { fileLimits } from '../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { parsePrivateInfo, privateInfoFile } from '../../edge/sites/encrypted-rules.ts'
import { middlewareName, optionsFile } from '../../edge/sites/function-routes.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'

export interface VersionAccess {
  readonly hasFunctions: boolean
  /** Undefined if the version has no private files. */
  readonly keyId: string | undefined
  /** One entry for each mechanism that may deny visitors access. */
  readonly guards: ReadonlySet<string>
}

const sealedOptions = v.object({
  private: v.object({ keyId: v.string(), entries: v.array(v.string()), hasGuardedFiles: v.boolean() }),
})

/** Faults: content/*, bytes/too-large. */
export async function readAccess(get: GetBlock, root: CID): Promise<VersionAccess> {
  const options = await readSiteFile(get, root, optionsFile, fileLimits.text)
  const sealed = options && sealedPartOf(validFileText(options) ?? '')
  const guards = new Set(
    sealed?.entries.filter(path => middlewareName.test(path)).map(path => path.replace(/\.\w+$/, '')),
  )
  if (sealed?.hasGuardedFiles) guards.add('guarded files')
  const hasFunctions = options !== undefined
  const info = parsePrivateInfo(await readSiteFile(get, root, privateInfoFile, fileLimits.text))
  if (info !== undefined) return { hasFunctions, keyId: info.keyId, guards: guards.add('encrypted rules') }
  const rules = await resolvePath(get, root, '_proxy.json')
  if (rules.kind === 'file') guards.add(formatCid(rules.cid))
  return { hasFunctions, keyId: sealed?.keyId, guards }
}

function sealedPartOf(text: string): v.InferOutput<typeof sealedOptions>['private'] | undefined {
  try {
    return v.parse(sealedOptions, parseJsonText(text, keepLastKey)).private
  } catch {
    return undefined
  }
}
