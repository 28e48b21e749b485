// Receipts of a publication: where `inxt publish` keeps them, and `inxt receipt verify`.

import { join } from 'node:path'
import { settingsFolder } from '../../../base/io/environment-variables.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { counted } from '../../../base/text/counted.ts'
import { findNetwork, type NetworkOptions } from '../../../client/io/find-network.ts'
import { type Receipts, readReceipts, verifyReceipts } from '../../../client/publish/receipts.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { timeText } from './publication-options.ts'

type Published = Receipts & { readonly name: string; readonly root: string }

/** Returns the file; null if it cannot be written, which is no reason to fail after a publication. */
export async function keepReceipts(
  { name, root, receipts, withoutReceipt }: Published,
  suffix: string,
): Promise<string | null> {
  if (receipts.length === 0) return null
  const file = join(settingsFolder(), 'receipts', `${name}.${suffix}`, `${root}.json`)
  const text = JSON.stringify({ version: 1, receipts, withoutReceipt }, null, 2)
  return writeWhole(file, `${text}\n`, { folder: 0o700 }).then(
    () => file,
    () => null,
  )
}

/** Exits with 1 if a receipt is invalid. */
export async function receiptVerify(
  file: string,
  options: NetworkOptions & { json: boolean },
): Promise<void> {
  const receipts = await readReceipts(file)
  const checked = await verifyReceipts({ network: await findNetwork(options), receipts })
  const invalid = checked.filter(({ problem }) => problem !== undefined)
  if (invalid.length > 0) process.exitCode = 1
  if (options.json)
    return printJson(checked.map(({ receipt, problem }) => ({ ...receipt, problem: problem ?? null })))
  const terminal = createTerminal()
  const [{ host, root }] = receipts as [(typeof receipts)[number]]
  terminal.line(`\n  ${host}, version ${root}\n`)
  terminal.table(
    ['edge', 'signed', 'block', 'stores', 'receipt'],
    checked.map(({ receipt: { peerKey, signedAt, block, storesAll }, problem }) => [
      `${peerKey.slice(0, 18)}…`,
      timeText(signedAt),
      `${block.number}`,
      storesAll ? 'all of it' : '',
      problem === undefined ? terminal.paint('green', 'valid') : terminal.paint('red', problem),
    ]),
  )
  terminal.line(`\n  ${counted(checked.length - invalid.length, 'valid receipt')} of ${checked.length}\n`)
}
