// The beacon light client: verifies the newest final block of Ethereum, starting from one trusted block root.
//
// The trusted root (the checkpoint) commits to a state, the state to the committees of its period and of the next
// one. A committee signs headers, and a signed header commits to the final block and to the committee after. Every
// step is a hash or a signature, so no server has to be trusted. This client is stricter than the specification: it
// accepts only what is final and signed by two thirds of a committee. So it has no optimistic header and no forced
// update after a period without finality, and it never reverts.
//
// `@lodestar/light-client` does the same, but its last release is 1.28 of 2025: it ends at the Gloas fork and needs a
// BLS package that is compiled at installation. Types, fork schedule and BLS come from maintained packages. Consensus
// specifications, altair/light-client/sync-protocol: `validate_light_client_update`.

import type { BeaconConfig } from '@lodestar/config'
import { DOMAIN_SYNC_COMMITTEE, EPOCHS_PER_SYNC_COMMITTEE_PERIOD, SLOTS_PER_EPOCH } from '@lodestar/params'
import { ssz } from '@lodestar/types'
import { equalBytes, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { Bootstrap, LightHeader, Update } from './decode-messages.ts'
import { isBranch } from './merkle-branch.ts'
import { type Committee, createCommittee } from './sync-committee.ts'

export interface LightClient {
  /** Returns the newest block that is final. */
  finalized(): { readonly slot: number; readonly root: string; readonly executionHash: string }
  /** Returns the newest period (27 hours) whose committee is known. */
  period(): number
  /** Applies an update, or throws Fault `proof/invalid` and changes nothing. `slot` is the present one by the clock. */
  apply(update: Update, slot: number): void
}

const slotsPerPeriod = SLOTS_PER_EPOCH * EPOCHS_PER_SYNC_COMMITTEE_PERIOD

export function periodOf(slot: number): number {
  return Math.floor(slot / slotsPerPeriod)
}

function require(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Fault('proof/invalid', `Beacon: ${what}`)
}

/** Returns what a committee signs: the header's root, bound to the network and the fork. */
function signedMessage(config: BeaconConfig, update: Update): Uint8Array {
  const domain = config.getDomain(Math.max(update.signatureSlot, 1) - 1, DOMAIN_SYNC_COMMITTEE)
  return ssz.phase0.SigningData.hashTreeRoot({ objectRoot: update.attested.root, domain })
}

function requireOrder(update: Update, slot: number): void {
  const [finalized, attested] = [update.finalized.beacon.slot, update.attested.beacon.slot]
  const { signatureSlot } = update
  require(signatureSlot <= slot, `slot ${signatureSlot} is in the future.`)
  require(signatureSlot > attested && attested >= finalized, 'the slots of an update are out of order.')
}

function requireBranches(update: Update): void {
  const { attested, finalized, finalityBranch, next, gindices } = update
  const { stateRoot } = attested.beacon
  require(isBranch(finalized.root, finalityBranch, gindices.finalized, stateRoot), 'a header is not final.')
  if (!next) return
  const root = ssz.altair.SyncCommittee.hashTreeRoot(next.committee)
  require(isBranch(root, next.branch, gindices.nextCommittee, stateRoot), 'a committee is not the next one.')
}

/** Requires two thirds of all seats, whether or not they are taken. */
function requireSigned(config: BeaconConfig, update: Update, committee: Committee | undefined): void {
  require(committee !== undefined, `the committee of slot ${update.signatureSlot} is not known.`)
  const count = committee.signers(update.aggregate, signedMessage(config, update))
  const seats = update.aggregate.syncCommitteeBits.bitLen
  require(count * 3 >= seats * 2, `only ${count} of ${seats} signed.`)
}

/**
 * `trustedRoot` is the root of a beacon block from a trusted source, not older than a week: after that its
 * validators may have left, and can sign another history without a loss. Fault `proof/invalid`.
 */
export function createLightClient(
  config: BeaconConfig,
  trustedRoot: Uint8Array,
  bootstrap: Bootstrap,
): LightClient {
  const { header, committee, branch, gindices } = bootstrap
  require(equalBytes(
    header.root,
    trustedRoot,
  ), 'the node answered with a different block than the checkpoint.')
  const root = ssz.altair.SyncCommittee.hashTreeRoot(committee)
  require(isBranch(
    root,
    branch,
    gindices.committee,
    header.beacon.stateRoot,
  ), 'the checkpoint has another committee.')
  const committees = new Map([[periodOf(header.beacon.slot), createCommittee(committee, root)]])
  let finalized: LightHeader = header

  /** Stores the committee after the attested one, only from a state whose own committee is final. */
  const learn = ({ next, attested, finalized }: Update): void => {
    const period = periodOf(attested.beacon.slot) + 1
    if (!next || periodOf(finalized.beacon.slot) !== period - 1) return
    const known = committees.get(period)
    const root = ssz.altair.SyncCommittee.hashTreeRoot(next.committee)
    require(!known || equalBytes(known.root, root), 'two final states name different committees.')
    if (!known) committees.set(period, createCommittee(next.committee, root))
  }

  return {
    finalized: () => ({
      slot: finalized.beacon.slot,
      root: `0x${toHex(finalized.root)}`,
      executionHash: `0x${toHex(finalized.executionHash)}`,
    }),
    period: () => Math.max(...committees.keys()),
    apply(update, slot) {
      requireOrder(update, slot)
      requireBranches(update)
      requireSigned(config, update, committees.get(periodOf(update.signatureSlot)))
      learn(update)
      if (update.finalized.beacon.slot <= finalized.beacon.slot) return
      finalized = update.finalized
      const oldest = periodOf(finalized.beacon.slot)
      for (const period of committees.keys()) if (period < oldest) committees.delete(period)
    },
  }
}
