// Decides whether a version is only public files, which an edge can serve without the trust of its owner.

import { privateFolder } from '../../content/private-files.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { proxyFileName } from '../../edge/sites/proxy-file.ts'
import { redirectsBytesMax } from '../../edge/sites/redirects.ts'
import { readRules } from '../../edge/sites/rule-files.ts'

export interface VersionFiles {
  has(path: string): Promise<boolean>
  /** Returns undefined for a missing, empty or larger file. */
  read(path: string, bytesMax: number): Promise<Buffer | undefined>
}

const markers = [privateFolder, optionsFile, proxyFileName, '_app.json']

export async function isStaticVersion(files: VersionFiles): Promise<boolean> {
  for (const marker of markers) if (await files.has(marker)) return false
  const _redirects = await files.read('_redirects', redirectsBytesMax)
  if (_redirects === undefined) return true
  return readRules({ _redirects }, { keepsValidLines: true }).rules.redirects.origins.length === 0
}
