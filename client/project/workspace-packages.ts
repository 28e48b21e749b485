// The packages of a workspace that a site depends on, and that a fresh checkout has only as sources.

import { existsSync, realpathSync } from 'node:fs'
import { join, sep } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { firstExisting, readConfig } from './config-files.ts'
import { packageManagerOf } from './package-manager.ts'
import { foldersUpToRepository } from './repository.ts'

const names = v.optional(v.record(v.string(), v.unknown()), {})
const manifestSchema = v.object({
  main: v.optional(v.unknown()),
  exports: v.optional(v.unknown()),
  scripts: names,
  dependencies: names,
  devDependencies: names,
})

/** Returns the absolute folders of the packages that lack their entry point, each after its own dependencies. */
export async function unbuiltPackages(project: string): Promise<string[]> {
  const site = realpathSync(project)
  const workspace = packageManagerOf(site).folder
  const seen = new Set<string>()
  const unbuilt: string[] = []

  async function visit(folder: string): Promise<void> {
    if (seen.has(folder)) return
    seen.add(folder)
    const manifest = await readConfig(folder, 'package.json', manifestSchema).catch(withoutFault)
    if (manifest === undefined) return
    for (const name of Object.keys({ ...manifest.dependencies, ...manifest.devDependencies })) {
      const linked = linkedFolder(folder, name)
      if (linked !== undefined && `${linked}${sep}`.startsWith(`${workspace}${sep}`)) await visit(linked)
    }
    const entries = entryFiles(manifest.exports ?? manifest.main)
    const lacksEntry = entries.some(file => !firstExisting(folder, [file, `${file}.js`]))
    if (folder !== site && 'build' in manifest.scripts && lacksEntry) unbuilt.push(folder)
  }

  await visit(site)
  return unbuilt
}

/** Returns undefined for a package from a registry. */
function linkedFolder(dependent: string, name: string): string | undefined {
  const installed = foldersUpToRepository(dependent)
    .map(folder => join(folder, 'node_modules', name))
    .find(existsSync)
  if (installed === undefined) return undefined
  const folder = realpathSync(installed)
  return folder.split(sep).includes('node_modules') ? undefined : folder
}

/** Returns the files of an `exports` field, without patterns. */
function entryFiles(exports: unknown): string[] {
  if (typeof exports === 'string') return exports.includes('*') ? [] : [exports]
  return Object.values(exports ?? {}).flatMap(entryFiles)
}
