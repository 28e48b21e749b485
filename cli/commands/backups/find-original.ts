// Keeps commands from acting for an edge when they run in a copy of its folder.

import { join } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { confirmationHint, readOriginal } from '../../../services/chain/restore-mark.ts'
import { findAnswering } from '../../../services/health/duplicate-identity.ts'

/** Returns the address of a running edge with the identity in `folder`. `last` is where that edge was. */
export async function findOriginal(folder: string, last: EdgeEndpoint): Promise<string | undefined> {
  const role = await readRole(join(folder, 'chain', 'role.json')).catch(withoutFault)
  const others = role?.peers.filter(({ address }) => address !== last.address) ?? []
  return findAnswering((await identityIn(folder)).id, last, others)
}

/** `own` is the address at which the copy itself runs. Fault input/invalid. */
export async function requireOriginalGone(folder: string, last: EdgeEndpoint, own?: string): Promise<void> {
  const address = await findOriginal(folder, last)
  if (address === undefined || address === own) return
  throw new Fault('input/invalid', `this edge still runs at ${address}`, {
    meaning: 'This is a copy of that edge, and must not act for it. Nothing was changed.',
    hint: 'To test a backup or take data out of it, use `inxt edge extract`. To move the edge, stop it there first.',
  })
}

/** Throws Fault state/copied unless the folder is the edge that a private network has at `registered`. */
export async function requireNoCopy(
  data: string,
  own: string,
  registered: string | undefined,
): Promise<void> {
  const isRestored = (await readOriginal(data)) !== undefined
  if (registered === undefined || (registered === own && !isRestored)) return
  throw new Fault(
    'state/copied',
    `${data} may be a copy of the edge at ${registered}, which stays a member`,
    {
      meaning: 'A copy cannot take its original out of the network.',
      hint: isRestored
        ? confirmationHint(data)
        : 'If this server has moved, run `sudo inxt edge join` first.',
    },
  )
}
