// Folders that the page sends, file by file, to be published from this machine. Each is deleted when its account sends
// another one, and all of them when the dashboard ends.
//
// A request names the id of its folder. Otherwise a tab would publish the files that another tab has sent since.

import { addAbortListener } from 'node:events'
import { createWriteStream } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { Fault } from '../../base/fault.ts'
import { unreadable } from '../../base/io/file.ts'

export interface FolderLimits {
  readonly filesMax: number
  readonly bytesMax: number
}

/** Larger sites are published with the command line, which reads them where they are. */
const defaults: FolderLimits = { filesMax: 20_000, bytesMax: 4e9 }
/** Anybody can make further accounts, so the oldest folder is deleted beyond this number. */
const foldersMax = 8
const pathMax = 1000
/** Backslash and colon are path and drive separators on Windows only. */
const unsafe = process.platform === 'win32' ? /[\\\0:]/ : /\0/

export interface FolderKey {
  readonly account: string
  readonly id: unknown
  /** Whether this is the machine's own account, which shares the secret of its commands. */
  readonly isLocal?: boolean | undefined
}

/** Fields to include in every request that reads the folder. */
export interface SentFolder {
  readonly folder: string
  readonly isTemporary: true
  readonly isConfined: true
  readonly sender: string | undefined
}

interface Folder {
  readonly path: string
  files: number
  bytes: number
  /** Reference count: one for the account, and one per running request. The folder is deleted at 0. */
  users: number
}

export class ReceivedFolders implements AsyncDisposable {
  /** Folders by account address. */
  readonly #folders = new Map<string, Folder>()
  readonly #limits: FolderLimits

  constructor(limits: Partial<FolderLimits> = {}) {
    this.#limits = { ...defaults, ...limits }
  }

  /** Begins a new, empty folder, and returns its id. */
  async begin(account: string): Promise<string> {
    const path = await mkdtemp(join(tmpdir(), 'inxt-site-'))
    const removals = [this.#remove(account)]
    this.#folders.set(account, { path, files: 0, bytes: 0, users: 1 })
    if (this.#folders.size > foldersMax) removals.push(this.#remove(this.#folders.keys().next().value!))
    await Promise.all(removals)
    return basename(path)
  }

  /**
   * Faults: `input/invalid` for a path that leads elsewhere, `bytes/too-large`, `config/unreadable`, and the reason of
   * `signal`, after which the folder is deleted.
   */
  async add(
    key: FolderKey,
    path: string,
    body: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
  ): Promise<void> {
    const folder = this.#requireFolder(key)
    const parts = path.split('/')
    const isPlain = parts.every(part => !['', '.', '..'].includes(part) && !unsafe.test(part))
    if (!isPlain || path.length > pathMax)
      throw new Fault('input/invalid', `${JSON.stringify(path.slice(0, 80))} is not the path of a file`)
    const { filesMax, bytesMax } = this.#limits
    if (++folder.files > filesMax) throw tooLarge(`${filesMax} files`)
    const file = join(folder.path, ...parts)
    const counted = async function* (): AsyncGenerator<Uint8Array> {
      for await (const part of body) {
        folder.bytes += part.length
        if (folder.bytes > bytesMax) throw tooLarge(`${bytesMax / 1e9} GB`)
        yield part
      }
    }
    await this.use(key, async () => {
      await mkdir(dirname(file), { recursive: true })
      signal?.throwIfAborted()
      const aborted = Promise.withResolvers<never>()
      using _ = signal && addAbortListener(signal, () => aborted.reject(signal.reason))
      // After an abort, `pipeline` closes the file, but still waits for a sender that has stalled.
      await Promise.race([pipeline(counted, createWriteStream(file), { signal }), aborted.promise])
    }).catch(async error => {
      if (signal?.aborted && this.#folders.get(key.account) === folder) await this.#remove(key.account)
      throw error instanceof Fault ? error : unreadable(path, error)
    })
  }

  /** The files stay until `run` ends. Fault `input/invalid` if the account has sent none, or others since. */
  async use<T>(key: FolderKey, run: (sent: SentFolder) => Promise<T>): Promise<T> {
    const folder = this.#requireFolder(key)
    folder.users++
    try {
      const sender = key.isLocal ? undefined : key.account
      return await run({ folder: folder.path, isTemporary: true, isConfined: true, sender })
    } finally {
      await release(folder)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#folders.keys()].map(account => this.#remove(account)))
  }

  async #remove(account: string): Promise<void> {
    const folder = this.#folders.get(account)
    this.#folders.delete(account)
    if (folder !== undefined) await release(folder)
  }

  #requireFolder({ account, id }: FolderKey): Folder {
    const folder = this.#folders.get(account)
    if (folder !== undefined && id === basename(folder.path)) return folder
    const what = folder ? 'You have sent another folder since.' : 'There is no folder to publish.'
    throw new Fault('input/invalid', what, { hint: 'Choose the folder again.' })
  }
}

async function release(folder: Folder): Promise<void> {
  if (--folder.users === 0) await rm(folder.path, { recursive: true, force: true })
}

function tooLarge(most: string): Fault {
  return new Fault('bytes/too-large', `The page accepts folders with at most ${most}.`, {
    hint: 'Publish larger sites with `inxt publish FOLDER NAME`.',
  })
}
