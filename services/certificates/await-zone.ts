// Lets a handshake wait while a new edge fetches the zone of its domain.
//
// DNS may name an edge as soon as it is registered, but only the zone says whether it may have the certificate.
// Browsers try no other address after a refused handshake.

import { poll } from '../../base/io/poll.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'

const pauseMs = 100
/** Anybody can start a handshake. */
const waitingMax = 256

export function awaitZone(
  find: Certificates['find'],
  isZoneLoading: (host: string) => boolean,
  waitMs: () => number,
): Certificates['find'] {
  let waiting = 0
  return host => {
    const found = find(host)
    if (found !== undefined || host === undefined || waiting >= waitingMax || !isZoneLoading(host))
      return found
    waiting++
    return poll({ withinMs: waitMs(), pauseMs }, () => !isZoneLoading(host))
      .finally(() => waiting--)
      .then(() => find(host))
  }
}
