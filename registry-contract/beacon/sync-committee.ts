// A sync committee: 512 validators who sign every block of one period (27 hours), so that a light client does not
// have to follow a million validators.
//
// The keys come from a verified state, so they are not checked for their subgroup one by one; the aggregate signature
// is. BLS12-381 is provided by blst (`@chainsafe/blst`), whose package contains the binary: it takes 14 ms for a
// committee, where a JavaScript implementation (`@noble/curves`) blocks the process for a second. Consensus
// specifications, altair/beacon-chain, "Sync committees".

import { fastAggregateVerify, PublicKey, Signature } from '@chainsafe/blst'
import { invalid, type SyncAggregate, type SyncCommittee } from './decode-messages.ts'

export interface Committee {
  /** Identifies the committee. */
  readonly root: Uint8Array
  /** Returns the number of members that signed the 32 bytes. Throws `proof/invalid` if the signature is invalid. */
  signers(aggregate: SyncAggregate, message: Uint8Array): number
}

/** Fault `proof/invalid` if a key is not a point of the curve. */
export function createCommittee(committee: SyncCommittee, root: Uint8Array): Committee {
  let keys: PublicKey[]
  try {
    keys = committee.pubkeys.map(key => PublicKey.fromBytes(key))
  } catch {
    invalid('a committee has an invalid key.')
  }
  return {
    root,
    signers(aggregate, message) {
      const present = aggregate.syncCommitteeBits.getTrueBitIndexes().map(i => keys[i]!)
      let valid = false
      try {
        const signature = Signature.fromBytes(aggregate.syncCommitteeSignature, true, true)
        valid = present.length > 0 && fastAggregateVerify(message, present, signature)
      } catch {
        valid = false
      }
      return valid ? present.length : invalid('the committee did not sign this.')
    },
  }
}
