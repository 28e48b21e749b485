// Finds what `inxt publish` would refuse in a version that the edges have fetched by themselves.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { fileLimits } from '../../base/io/file.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { isSecretName } from '../../content/io/excluded-files.ts'
import { findingText, seriousMistakes } from '../../edge/sites/file-mistakes.ts'
import { proxyFileName } from '../../edge/sites/proxy-file.ts'
import { type RuleFile, readRules, ruleFiles } from '../../edge/sites/rule-files.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'

const entriesMax = 10_000
const shownMax = 10

/** Only the top folder is read, so the size of the site does not matter. Faults: bytes/*, and those of `get`. */
export async function versionWarnings(get: GetBlock, root: CID): Promise<string[]> {
  if ((await resolvePath(get, root, '')).kind !== 'directory') return []
  const secrets: string[] = []
  for await (const { name } of listDirectory(get, root, { entriesMax }))
    if (isSecretName(name)) secrets.push(`anyone can read ${name}, and such files usually hold secrets`)
  const files: Partial<Record<RuleFile, Uint8Array>> = {}
  for (const name of ruleFiles) {
    const bytes = await readSiteFile(get, root, name, fileLimits.json)
    if (bytes !== undefined && bytes.length > 0) files[name] = bytes
  }
  const errors = readRules(files).errors.map(({ file, line, what }) => {
    const effect = file === proxyFileName ? 'the site is closed' : `the edges ignore all of ${file}`
    return `${effect} because of an error${line === 0 ? '' : ` in line ${line}`}: ${what}`
  })
  const mistakes = Object.entries(files).flatMap(([file, bytes]) =>
    seriousMistakes(file, fileText(bytes)).map(one => findingText(file, one)),
  )
  return [secrets, errors, mistakes].flatMap(all => all.slice(0, shownMax))
}
