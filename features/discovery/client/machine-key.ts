// The key that registers the services of this machine, in the user's settings folder.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Identity, openIdentity } from '../../../overlay/io/identity.ts'
import { serviceFolder } from './settings-folder.ts'

const keyFile = (): string => join(serviceFolder(), 'key.pem')

export const hasServiceKey = (): boolean => existsSync(keyFile())

/** Made at first use. Faults: state/broken, config/unreadable. */
export function openMachineKey(): Promise<Identity> {
  return openIdentity(keyFile())
}
