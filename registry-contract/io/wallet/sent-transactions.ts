// Transactions that were sent and whose result nobody has seen yet: one small file each.
//
// A block takes 12 s or longer, and a command may be interrupted meanwhile. The next run of the same command finds its
// transaction here and waits for it instead of sending a second one. The file is written before the transaction is
// sent, and removed when its result is returned.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import type { Infer } from '../../../base/schema.ts'

const sentTransaction = v.object({
  version: v.literal(1),
  chainId: v.number(),
  from: v.string(),
  nonce: v.number(),
  hash: v.string(),
  /** Raw signed transaction. Resending it is idempotent. */
  signed: v.string(),
  /** Idempotency key, shared by all attempts at the same operation. */
  purpose: v.string(),
  sentAt: v.number(),
})

export type SentTransaction = Infer<typeof sentTransaction>

/** Records one account's transactions on one chain. Ignores an unwritable folder: the transaction matters more. */
export class SentTransactions {
  readonly #folder: string
  readonly #prefix: string
  readonly #own = new Set<string>()

  constructor(folder: string, chainId: number, from: string) {
    this.#folder = folder
    this.#prefix = `${chainId}-${from.toLowerCase()}-`
  }

  async find(purpose: string): Promise<SentTransaction | undefined> {
    const files = (await readdir(this.#folder).catch(() => [])).filter(file => file.startsWith(this.#prefix))
    for (const file of files) {
      const value = await readJson(join(this.#folder, file)).catch(() => undefined)
      // A second payment of the same amount in the same process is a second payment.
      if (v.is(sentTransaction, value) && value.purpose === purpose && !this.#own.has(value.hash))
        return value
    }
    return undefined
  }

  async add(transaction: SentTransaction): Promise<void> {
    this.#own.add(transaction.hash)
    const text = `${JSON.stringify(transaction)}\n`
    await writeWhole(this.#fileOf(transaction), text, { file: 0o600, folder: 0o700 }).catch(withoutFault)
  }

  async remove(transaction: SentTransaction): Promise<void> {
    await rm(this.#fileOf(transaction), { force: true }).catch(() => {})
  }

  /** Two processes may try the same nonce, so the name has the hash. */
  #fileOf({ hash }: SentTransaction): string {
    return join(this.#folder, `${this.#prefix}${hash}.json`)
  }
}
