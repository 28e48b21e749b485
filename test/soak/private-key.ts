// Reads the private key of a member, a device or an API token, for requests that no command makes.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { type Actor, isKey } from './people.ts'
import type { Soak } from './soak.ts'

export function privateKeyOf(soak: Soak, actor: Actor): string {
  if (isKey(actor)) return readKeyToken(actor.token)!.privateKey
  const folder = join(soak.network.laptop.mountPoint, 'home', actor.name, 'inxt', 'members')
  return JSON.parse(readFileSync(join(folder, readdirSync(folder)[0]!), 'utf8')).privateKey
}
