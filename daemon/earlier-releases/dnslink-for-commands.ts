// Gives the commands of release 0.3.0 a DNSLink record for every site.

import { equalBytes, utf8 } from '../../base/bytes.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'

const label = utf8('\x08_dnslink')
const labelAt = 12
/** OPT record with a UDP size of 1232 and no flags or options. */
const plainOpt = Uint8Array.of(0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0)

/**
 * `inxt publish` of release 0.3.0 fails unless every edge gives it the record. It asks the edges directly, without any
 * flag or option, and so gets an answer of its own. Resolvers set the flag DO, and other clients set RD.
 */
export function withLinksForOldCommands(
  respond: Respond,
  names: Names,
  respondFrom: (names: Names) => Respond,
): Respond {
  const respondLinked = respondFrom({
    ...names,
    site(label) {
      const site = names.site(label)
      return site && { ...site, hasDnslink: true }
    },
  })
  return (packet, client, transport) => {
    const isOfCommand =
      packet[labelAt + 1] === label[1] &&
      (packet[2]! | packet[3]!) === 0 &&
      equalBytes(packet.subarray(labelAt, labelAt + label.length), label) &&
      equalBytes(packet.subarray(-plainOpt.length), plainOpt)
    return (isOfCommand ? respondLinked : respond)(packet, client, transport)
  }
}
