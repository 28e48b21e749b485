// The folder of the saved cache, and the manifest that makes its files valid (docs/design/origins.md).
//
//   blocks/half/response-cache.json      the manifest
//   inxt-response-cache/<generation>/
//     created                            an empty file, whose inode distinguishes this folder from a copy
//     purges.json                        the purges that the records reflect (services/proxy/purge-history.ts)
//     responses/                         one record for each response (record-files.ts)
//     bodies/                            large bodies (../body-files.ts)

import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { opendir, rm, rmdir, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import * as v from 'valibot'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { makeFolder, syncFolder, unlessMissing, unwritten, writeWhole } from '../../../base/io/file.ts'
import type { Log } from '../../../base/io/log.ts'
import { checkState } from '../../../base/io/state-file.ts'
import type { Numbering } from '../../cache/store/layout.ts'

/** Raise the version when records, heads, keys or their hash function change. */
const manifest = v.object({
  version: v.literal(2),
  seeds: v.tuple([v.number(), v.number()]),
  terms: v.string(),
  identity: v.string(),
})

const modes = { file: 0o600, folder: 0o700 }

export class CacheFolder implements Numbering {
  readonly seeds: Numbering['seeds']
  readonly firstFileNumber = randomInt(2 ** 47) * 32
  readonly records: string
  readonly bodies: string
  /** Parsed content of purges.json at the start. */
  purges: unknown
  /** False if the next start will ignore this folder. */
  isValid = true
  readonly #manifest: string
  readonly #root: string
  readonly #path: string

  private constructor(data: string, seeds: Numbering['seeds']) {
    this.seeds = seeds
    this.#manifest = manifestIn(data)
    this.#root = join(data, 'inxt-response-cache')
    this.#path = join(this.#root, seeds.join('-'))
    this.records = join(this.#path, 'responses')
    this.bodies = join(this.#path, 'bodies')
  }

  /**
   * Begins a new generation unless the manifest is intact and has the same `terms`: the settings under which responses
   * were stored. Fault state/unwritten if the former manifest can be neither replaced nor removed.
   */
  static async open(data: string, terms: string, log: Pick<Log, 'warn'>): Promise<CacheFolder> {
    const found = await readChecked(manifestIn(data))
    if (v.is(manifest, found) && found.terms === terms) {
      const former = new CacheFolder(data, found.seeds)
      former.purges = await readChecked(former.#purgesFile)
      if ((await former.#identity().catch(() => undefined)) === found.identity) return former
    }
    const folder = new CacheFolder(data, [randomInt(2 ** 30), randomInt(2 ** 30)])
    await folder.#create(terms).catch(error => {
      log.warn({ what: String(error) }, 'cached responses will not survive a restart')
      return folder.invalidate()
    })
    return folder
  }

  get hasFiles(): boolean {
    return existsSync(this.records) || existsSync(this.bodies)
  }

  /** Needs no free space. Fault state/unwritten. */
  async invalidate(): Promise<void> {
    await removeDurably(this.#manifest)
    this.isValid = false
  }

  /** On a full disk, the outdated file is removed instead. Fault state/unwritten. */
  async writePurges(json: string): Promise<void> {
    if (!this.isValid) return
    await writeWhole(this.#purgesFile, withChecksum(json), modes).catch(() => removeDurably(this.#purgesFile))
  }

  /** Deletes what no start will read. Never rejects: the next start tries again. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    await removeTree(this.#root, signal, this.#path).catch(() => {})
    if (!this.isValid) await removeTree(this.records, signal).catch(() => {})
  }

  get #purgesFile(): string {
    return join(this.#path, 'purges.json')
  }

  async #identity(): Promise<string> {
    const { ino, birthtimeNs } = await stat(join(this.#path, 'created'), { bigint: true })
    return `${ino} ${birthtimeNs}`
  }

  async #create(terms: string): Promise<void> {
    await makeFolder(this.#path, modes.folder)
    await writeFile(join(this.#path, 'created'), '', { mode: modes.file })
    await syncFolder(this.#path)
    const json = JSON.stringify({ version: 2, seeds: this.seeds, terms, identity: await this.#identity() })
    await writeWhole(this.#manifest, withChecksum(json), { file: modes.file })
  }
}

const manifestIn = (data: string): string => join(data, 'blocks', 'half', 'response-cache.json')

/** Returns undefined for a file that is missing, unreadable or damaged. */
async function readChecked(file: string): Promise<unknown> {
  const found = await checkState(file, json => json).catch(withoutFault)
  return isFault(found) ? undefined : found?.state
}

async function removeDurably(file: string): Promise<void> {
  try {
    await rm(file, { force: true })
    await syncFolder(dirname(file)).catch(unlessMissing)
  } catch (cause) {
    throw unwritten(file, cause)
  }
}

/** Deletes one file at a time, because a recursive `rm` would fill the thread pool that reads files for visitors. */
async function removeTree(folder: string, signal: AbortSignal, spared?: string): Promise<void> {
  for await (const found of await opendir(folder)) {
    signal.throwIfAborted()
    const path = join(folder, found.name)
    if (path !== spared) await (found.isDirectory() ? removeTree(path, signal) : rm(path, { force: true }))
  }
  if (spared === undefined) await rmdir(folder)
}
