// The signed statements in a data folder (services/statement-table.ts), and the key with which a restore adds some.

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { checkMirrored } from '../../../base/io/state-file.ts'
import { type Addresses, networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { privateKeySigner } from '../../../registry-contract/io/wallet/key-signer.ts'
import { privateKeyOf } from '../../../registry-contract/io/wallet/private-key.ts'
import { readWalletKey } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { fileOf, type Labelled, parseSaved } from '../../../services/statement-table.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { keyFileIn } from '../edge/server-files.ts'

export async function readStatements(data: string, kind: string): Promise<Labelled<unknown>[]> {
  const table = await checkMirrored(join(data, fileOf(kind)), parseSaved)
  if (isFault(table)) throw table
  return table?.state ?? []
}

export function writeStatements(data: string, kind: string, statements: Labelled<unknown>[]): Promise<void> {
  const text = withChecksum(JSON.stringify({ version: 1, statements }))
  return writeWhole(join(data, fileOf(kind)), text, { file: 0o600 })
}

export type EdgeKey = Awaited<ReturnType<typeof readEdgeKey>>

export async function readEdgeKey(data: string, addresses: Addresses) {
  const file = keyFileIn(data)
  const key = await readWalletKey(file, { ...addresses, passphrase: () => readPassphrase({}, file) })
  return { signer: privateKeySigner(`0x${toHex(await privateKeyOf(key))}`), network: networkIdOf(addresses) }
}
