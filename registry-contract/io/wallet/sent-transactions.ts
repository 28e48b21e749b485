// Transactions that were sent and whose result nobody has seen yet: one small file each.
//
// A block takes 12 s or longer, and a command may be interrupted meanwhile. The next run of the same command finds its
// transaction here and waits for it instead of sending a second one. The file is written before the transaction is
// sent, and removed when its result is returned.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'

export interface SentTransaction {
  readonly version: 1
  readonly chainId: number
  readonly from: string
  readonly nonce: number
  readonly hash: string
  /** These are the signed bytes as they were sent. Sending them again makes no second transaction. */
  readonly signed: string
  /** Every attempt at one thing has the same purpose. */
  readonly purpose: string
  readonly sentAt: number
}

export interface SentTransactions {
  find(purpose: string): Promise<SentTransaction | undefined>
  add(transaction: SentTransaction): Promise<void>
  remove(transaction: SentTransaction): Promise<void>
}

const form = {
  version: 'number',
  chainId: 'number',
  from: 'string',
  nonce: 'number',
  hash: 'string',
  signed: 'string',
  purpose: 'string',
  sentAt: 'number',
} as const

function isTransaction(value: unknown): value is SentTransaction {
  const fields = (value ?? {}) as Record<string, unknown>
  return fields['version'] === 1 && Object.entries(form).every(([name, type]) => typeof fields[name] === type)
}

/**
 * The transactions of one account on one chain. If the folder cannot be written, that is no error: the transaction
 * matters more.
 */
export function openSentTransactions(folder: string, chainId: number, from: string): SentTransactions {
  const prefix = `${chainId}-${from.toLowerCase()}-`
  // By hash: of two processes that try the same nonce, each has a file of its own.
  const fileOf = ({ hash }: SentTransaction): string => join(folder, `${prefix}${hash}.json`)
  const own = new Set<string>()
  return {
    async find(purpose) {
      const files = (await readdir(folder).catch(() => [])).filter(file => file.startsWith(prefix))
      for (const file of files) {
        const value = await readJson(join(folder, file)).catch(() => undefined)
        // A second payment of the same amount in the same process is a second payment.
        if (isTransaction(value) && value.purpose === purpose && !own.has(value.hash)) return value
      }
      return undefined
    },
    async add(transaction) {
      own.add(transaction.hash)
      await writeWhole(fileOf(transaction), `${JSON.stringify(transaction)}\n`, {
        file: 0o600,
        folder: 0o700,
      }).catch(error => {
        if (!isFault(error)) throw error
      })
    },
    async remove(transaction) {
      await rm(fileOf(transaction), { force: true }).catch(() => {})
    },
  }
}

/** Wallets that keep no transactions use this. */
export const noSentTransactions: SentTransactions = {
  find: async () => undefined,
  add: async () => {},
  remove: async () => {},
}
