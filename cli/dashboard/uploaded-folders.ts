// Folders that the page sends, file by file, to be published from this machine. Each is deleted when its account sends
// another one, and all of them when the dashboard ends.

import { createWriteStream } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { Fault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'
import { atMost } from '../../edge/semantics/body.ts'

export interface FolderLimits {
  readonly filesMax: number
  readonly bytesMax: number
}

/** Larger sites are published with the command line, which reads them where they are. */
const defaults: FolderLimits = { filesMax: 20_000, bytesMax: 4e9 }
const pathMax = 1000
/** Both of these separate folders or disks on Windows only. */
const unsafe = process.platform === 'win32' ? /[\\\0:]/ : /\0/

interface Folder {
  readonly path: string
  files: number
  bytes: number
}

export class ReceivedFolders implements AsyncDisposable {
  /** The keys are the addresses of accounts. */
  readonly #folders = new Map<string, Folder>()
  readonly #limits: FolderLimits

  constructor(limits: Partial<FolderLimits> = {}) {
    this.#limits = { ...defaults, ...limits }
  }

  /** Begins a new, empty folder. */
  async begin(account: string): Promise<void> {
    await this.#remove(account)
    const path = await mkdtemp(join(tmpdir(), 'inxt-site-'))
    this.#folders.set(account, { path, files: 0, bytes: 0 })
  }

  /** Faults: `input/invalid` for a path that leads elsewhere, `bytes/too-large`, `config/unreadable`. */
  async add(account: string, path: string, body: AsyncIterable<Uint8Array>): Promise<void> {
    const folder = this.#requireFolder(account)
    const parts = path.split('/')
    const isPlain = parts.every(part => !['', '.', '..'].includes(part) && !unsafe.test(part))
    if (!isPlain || path.length > pathMax)
      throw new Fault('input/invalid', `${JSON.stringify(path.slice(0, 80))} is not the path of a file`)
    const { filesMax, bytesMax } = this.#limits
    if (++folder.files > filesMax) throw tooLarge(`${filesMax} files`)
    const file = join(folder.path, ...parts)
    const counted = async function* (): AsyncGenerator<Uint8Array> {
      for await (const part of atMost(body, bytesMax)) {
        folder.bytes += part.length
        if (folder.bytes > bytesMax) throw tooLarge(`${bytesMax / 1e9} GB`)
        yield part
      }
    }
    try {
      await mkdir(dirname(file), { recursive: true })
      await pipeline(counted, createWriteStream(file))
    } catch (error) {
      if (error instanceof Fault) throw error
      throw unreadable(path, error)
    }
  }

  /** Returns the folder with the files. Fault `input/invalid` if the account has sent none. */
  pathOf(account: string): string {
    return this.#requireFolder(account).path
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#folders.keys()].map(account => this.#remove(account)))
  }

  async #remove(account: string): Promise<void> {
    const folder = this.#folders.get(account)
    this.#folders.delete(account)
    if (folder !== undefined) await rm(folder.path, { recursive: true, force: true })
  }

  #requireFolder(account: string): Folder {
    const folder = this.#folders.get(account)
    if (folder !== undefined) return folder
    throw new Fault('input/invalid', 'There is no folder to publish.', { hint: 'Choose the folder again.' })
  }
}

function tooLarge(most: string): Fault {
  return new Fault('bytes/too-large', `The page accepts folders with at most ${most}.`, {
    hint: 'Publish larger sites with `inxt publish FOLDER NAME`.',
  })
}
