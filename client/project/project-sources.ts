// Tells when the author of a project has changed it, as opposed to its build.

import { hash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { scanFiles } from '../../content/io/scan-folder.ts'
import { pathWithin } from './site-draft.ts'

export class ProjectSources {
  readonly #root: string
  readonly #ignored: readonly string[]
  /** Files written by the first build. */
  readonly #written = new Set<string>()
  #output: string[] = []

  private constructor(root: string, ignored: readonly string[]) {
    this.#root = root
    this.#ignored = ignored
  }

  /** Runs the first build. Rethrows its errors. */
  static async open(root: string, build: (() => Promise<void>) | undefined): Promise<ProjectSources> {
    const ignored = (await readOptionalText(join(root, '.gitignore'))) ?? ''
    const sources = new ProjectSources(root, ignored.split(/\r?\n/))
    if (build === undefined) return sources
    const before = await sources.#stamps()
    await build()
    for (const [path, stamp] of await sources.#stamps())
      if (before.get(path) !== stamp) sources.#written.add(path)
    return sources
  }

  /** A build may write its server beside the folder of the site, so their common folder is left out if it does. */
  leaveOut(folder: string): void {
    const path = pathWithin(this.#root, resolve(folder))
    const isBuilt = [...this.#written].some(written => written.startsWith(`${path}/`))
    if (path && isBuilt) this.#output = [`/${path.replace(/\/client$/, '')}/`]
  }

  /** Returns a fingerprint that changes with the sources. */
  async version(): Promise<string> {
    const own = [...(await this.#stamps())].filter(([path]) => !this.#written.has(path))
    return hash('sha256', own.join('\n'))
  }

  async #stamps(): Promise<Map<string, string>> {
    const omitted = [...this.#ignored, ...this.#output]
    const scan = await scanFiles(this.#root, { omitted }).catch(withoutFault)
    return new Map(Array.from(scan?.files ?? [], ([path, { stamp }]) => [path, `${stamp}`]))
  }
}
