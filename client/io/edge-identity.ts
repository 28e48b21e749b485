// Reads the key of an edge from its data folder.

import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { type Identity, readIdentity } from '../../overlay/io/identity.ts'

/** Fault config/unreadable. */
export async function identityIn(folder: string): Promise<Identity> {
  const identity = await readIdentity(join(folder, 'identity.pem'))
  if (identity !== undefined) return identity
  throw new Fault('config/unreadable', `${join(folder, 'identity.pem')}: there is no edge in this folder`, {
    hint: 'Specify the data folder of the edge with --data.',
  })
}
