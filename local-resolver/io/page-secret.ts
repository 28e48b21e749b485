// The files from which commands read the local secret of a resolver whose page has a password.
//
// Commands know only the address of the page, so each address has a file. A resolver writes it after it has opened the
// port, and thus never replaces the secret of another one.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import { LocalSecret } from '../../base/io/local-secret.ts'
import type { Log } from '../../base/io/log.ts'

export function pageSecretFile(folder: string, { address, port }: ListenAddress): string {
  return join(folder, `page-${address.toLowerCase().replaceAll(':', '_')}-${port}.secret`)
}

export class PageSecret extends LocalSecret {
  readonly #folder: string
  readonly #log: Pick<Log, 'warn'>
  readonly #written = new Set<string>()
  #isWarned = false

  constructor(folder: string, log: Pick<Log, 'warn'>) {
    super()
    this.#folder = folder
    this.#log = log
  }

  /** Keeps a file for exactly these addresses. A file that somebody has deleted is written again. */
  async publish(pages: readonly ListenAddress[]): Promise<void> {
    const wanted = pages.map(page => pageSecretFile(this.#folder, page))
    for (const file of this.#written) {
      if (wanted.includes(file)) continue
      this.#written.delete(file)
      // A file that stays opens nothing at that address.
      await rm(file, { force: true }).catch(() => {})
    }
    try {
      for (const file of wanted) {
        if (this.#written.has(file) && existsSync(file)) continue
        await this.write(file)
        this.#written.add(file)
      }
    } catch (error) {
      if (!isFault(error)) throw error
      if (!this.#isWarned)
        this.#log.warn({ what: error.message }, 'commands cannot control this resolver: use its page')
      this.#isWarned = true
    }
  }
}
