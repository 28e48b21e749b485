// Keeps commands from acting for an edge when they run in a copy of its folder.

import { join } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { confirmationHint, readOriginal } from '../../../services/chain/restore-mark.ts'
import { findAnswering } from '../../../services/health/duplicate-identity.ts'
import { readSuccessor, requestEpoch } from '../../../services/partners/epochs/epoch-file.ts'
import { raiseSerials } from '../../../services/recovery/io/restored-zones.ts'
import { serverAuthor } from '../../../services/recovery/io/unpack-backup.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { readSettingsFile, usualConfig } from '../edge/settings-file.ts'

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

/** Lets the edge of a folder outrank all others with its identity. Fault input/invalid while its successor runs. */
export async function claimRole(data: string, config = usualConfig(data)): Promise<void> {
  const successor = await readSuccessor(data)
  if (successor !== undefined) {
    const { httpPort } = publicEdgeAddress((await readSettingsFile(config)).settings)
    await requireOriginalGone(data, { address: successor.address, httpPort })
    // Secondaries have seen the raised serials of the successor.
    const addresses = (await readNetwork(data)).addresses!
    const author = serverAuthor(data, addresses, file => readPassphrase({}, file))
    await raiseSerials(data, networkIdOf(addresses), Date.now(), author)
  }
  await requestEpoch(data)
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
