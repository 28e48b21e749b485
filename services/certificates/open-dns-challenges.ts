// Connects the DNS-01 challenges to the channel between edges, to the delegations of domains and to real queries.

import { isFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { parentHost } from '../../base/text/wildcard-names.ts'
import { PeerRequests } from '../../overlay/io/peer-requests.ts'
import { allowedServers } from '../../resolver/delegation/io/allowed-servers.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { rcodeOf } from '../../resolver/wire/message.ts'
import type { Domains } from '../domains/domains.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import { DnsChallenges, type DnsChallengesOptions, type NameServer } from './dns-challenges.ts'

/** The suffix names its first 13 serving edges. Its parent zone may name some that have been displaced since. */
const suffixServersMax = 64
const timeoutMs = 2000

export function openDnsChallenges(
  { settings, log }: EdgeContext,
  network: Network,
  domains: Pick<Domains, 'serverAddressesOf'>,
  given: Pick<DnsChallengesOptions, 'table' | 'mayOrder' | 'isExpected'>,
): DnsChallenges {
  const mayQuery = allowedServers(settings['domains.roots'].split(','))
  const serversOf = (host: string): readonly NameServer[] => {
    const edges = network.members()
    const named = new Set(network.liveEdges().map(({ peer }) => peer))
    if (host === settings['edge.suffix']) {
      return edges
        .slice(0, suffixServersMax)
        .map(({ address, dnsPort, peer }) => ({ address, port: dnsPort, peer, isLeftOut: !named.has(peer) }))
    }
    const addresses = domains.serverAddressesOf(host)
    if (addresses === undefined) return host.includes('.') ? serversOf(parentHost(host)) : []
    return addresses
      .map(address => {
        const edge = edges.find(one => one.address === address || one.ipv6 === address)
        return {
          address,
          port: edge?.dnsPort ?? 53,
          peer: edge?.peer,
          isLeftOut: edge !== undefined && !named.has(edge.peer),
        }
      })
      .filter(({ address, peer }) => peer !== undefined || mayQuery(address))
  }
  const requests = new PeerRequests(network.overlay.channel, {
    name: 'dns-challenges',
    bytesMax: 512,
    timeoutMs,
    answer(request, from) {
      challenges.receive(request, from)
      return new Uint8Array()
    },
    onBug: err => log.error({ err }, 'storing a DNS challenge failed because of a bug'),
  })
  const challenges: DnsChallenges = new DnsChallenges({
    self: network.overlay.peer,
    suffix: settings['edge.suffix'],
    serversOf,
    ...given,
    send: (peer, request) => requests.ask(peer, request),
    query: queryTexts,
    now: realClock.now,
    pause: delay,
  })
  return challenges
}

export async function queryTexts(
  { address, port, peer }: NameServer,
  name: string,
): Promise<string[] | undefined> {
  try {
    const reply = await queryDns({ server: address, port, name, type: types.TXT, timeoutMs })
    // A partner answers SERVFAIL on purpose, so that the authority asks the edges.
    if (peer === undefined && rcodeOf(reply) === rcodes.SERVFAIL) return undefined
    return reply.answers.flatMap(({ data }) =>
      data.kind === 'text' ? Buffer.concat(data.strings).toString() : [],
    )
  } catch (error) {
    if (isFault(error, 'net/unreachable')) return undefined
    throw error
  }
}
