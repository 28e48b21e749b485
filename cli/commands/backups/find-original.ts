// Keeps commands from acting for an edge when they run in a copy of its folder.

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { confirmationHint, readOriginal } from '../../../services/chain/restore-mark.ts'
import { findAnswering } from '../../../services/health/duplicate-identity.ts'
import { type PartnerEdge, partnerApi } from '../../../services/partners/api.ts'
import { readSuccessor, requestEpoch } from '../../../services/partners/epochs/epoch-file.ts'
import { findSuccessor } from '../../../services/partners/epochs/own-epoch.ts'
import { askForEpochs, epochTimeoutMs } from '../../../services/partners/io/ask-for-epochs.ts'
import { openWire } from '../../../services/partners/io/open-wire.ts'
import { callPartner } from '../../../services/partners/partner-wire.ts'
import { raiseSerials } from '../../../services/recovery/io/restored-zones.ts'
import { serverAuthor } from '../../../services/recovery/io/unpack-backup.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { savedPartners } from './saved-partners.ts'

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

/**
 * Returns the address of the server that `folder` would replace: that of the highest epoch, or else undefined. `own` as
 * for `requireOriginalGone`. Fault input/invalid if that server answers.
 */
export async function requireSuccessorGone(
  folder: string,
  settings: Settings,
  own?: string,
): Promise<string | undefined> {
  const peerKey = `0x${toHex((await identityIn(folder)).publicKey)}`
  const role = await readRole(join(folder, 'chain', 'role.json')).catch(withoutFault)
  const partners = (await savedPartners(folder).catch(withoutFault))?.active ?? []
  await using stack = new AsyncDisposableStack()
  const wire = openWire({ settings, folder, stack })
  const call = { body: { peerKeys: [peerKey] }, timeoutMs: epochTimeoutMs }
  const ofPartner = async (edge: PartnerEdge) =>
    (await callPartner(wire, edge, partnerApi.epochs, call).catch(withoutFault))?.epochs ?? []
  const heard = await Promise.all([
    askForEpochs(role?.peers ?? [], peerKey),
    ...partners.flatMap(({ edges }) => edges.map(ofPartner)),
  ])
  const address = await findSuccessor(folder, peerKey, heard.flat())
  if (address !== undefined)
    await requireOriginalGone(folder, { ...publicEdgeAddress(settings), address }, own)
  return address
}

/** Lets the edge of a folder outrank all others with its identity. Call `requireSuccessorGone` first. */
export async function claimRole(data: string, predecessors: readonly EdgeEndpoint[] = []): Promise<void> {
  if ((await readSuccessor(data)) !== undefined) {
    // Secondaries have seen the raised serials of the successor.
    const addresses = (await readNetwork(data)).addresses!
    const author = serverAuthor(data, addresses, file => readPassphrase({}, file))
    await raiseSerials(data, networkIdOf(addresses), Date.now(), author)
  }
  await requestEpoch(data, { predecessors })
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
