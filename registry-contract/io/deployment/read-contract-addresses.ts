// Reads the file with the addresses of the contracts. It is separate from the deployment code, which edges do not
// need.

import { readJson } from '../../../base/io/file.ts'
import { type Addresses, parseAddresses } from '../../deployment/contract-addresses.ts'

/** Returns undefined if the file does not exist. Throws `state/broken` if it is invalid. */
export async function readAddresses(file: string): Promise<Addresses | undefined> {
  const plain = await readJson(file)
  return plain === undefined ? undefined : parseAddresses(plain, file)
}
