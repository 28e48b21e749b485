// Waits briefly for the HTTP-01 challenge of another edge's order.
//
// The authority may ask before this edge has learnt a new name, or before the record of the order has reached it. A 404
// would fail that order, and the handshake of the site's first visitor.

import { poll } from '../../base/io/poll.ts'
import type { AcmeChallenges } from '../../edge/pipeline/acme-challenge.ts'

/** A challenge for a site's origin is passed on only afterwards, and must still be in time. */
const patience = { withinMs: 3000, pauseMs: 500 }
/** Anybody can ask, and each attempt may be a look-up in the P-Grid. */
const waitingMax = 8
/** RFC 8555 §8.3: at least 128 bits in base64url. */
const tokenLengthMin = 22

export function awaitChallenge(find: AcmeChallenges): AcmeChallenges {
  let waiting = 0
  return (host, token) => {
    if (waiting >= waitingMax || token.length < tokenLengthMin) return find(host, token)
    waiting++
    return poll(patience, () => find(host, token)).finally(() => waiting--)
  }
}
