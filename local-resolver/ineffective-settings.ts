// Finds settings that the resolver can load, but that would have no effect, or would cancel another one.
//
// The page refuses new ones. Those of the file are only reported, because a refusal at the start would end DNS.

import { isInNetworks, isIpAddress, parseIpNetwork } from '../base/ip-address.ts'
import { nameText } from '../resolver/wire/name.ts'
import { hardwareAddressIn } from './hardware-address.ts'
import { ineffectiveRecords, type LocalNames } from './ineffective-records.ts'
import { plainAddress } from './plain-address.ts'
import {
  type ForwarderServer,
  forwardRules,
  networkInPlaceOfDomain,
  parseForwarder,
  urlHost,
} from './recursive/parse-forwarders.ts'
import type { GivenSettings } from './resolver-settings.ts'

/** What the resolver has made of the settings. */
export interface AppliedSettings extends LocalNames {
  readonly neighbours: { hardwareOf(address: string): string | undefined } | undefined
}

/** Returns each mistake with its remedy. `listening` has the resolver's own addresses, such as `127.0.0.1:53`. */
export function ineffectiveSettings(
  { localRecords = [], clients = [], forward = [] }: GivenSettings,
  applied: AppliedSettings,
  listening: readonly string[],
): string[] {
  const mistakes = [
    ...ineffectiveRecords(localRecords, applied),
    ...hiddenClients(clients, applied),
    ...ineffectiveForwarders(forward, listening),
  ]
  return [...new Set(mistakes)]
}

function* hiddenClients(clients: GivenSettings['clients'] & {}, { neighbours }: AppliedSettings) {
  const entries = clients.flatMap(client => client.addresses.map(address => ({ client, address })))
  const plain = entries.map(({ address }) => plainAddress(address))
  for (const [i, { client, address }] of entries.entries()) {
    const isHidden = (other: string, k: number): boolean =>
      entries[k]!.client !== client && hides(other, plain[i]!)
    if (plain.slice(0, i).some(isHidden))
      yield `Two clients have the address ${address}, and only the first applies. Give that one the rules of both.`
    const hardware = hardwareAddressIn(neighbours?.hardwareOf(plain[i]!) ?? '')
    const winner = hardware && entries[plain.indexOf(hardware)]?.client
    if (winner && winner !== client)
      yield `The device at ${address} has the hardware address ${hardware}, so only the client "${winner.name}" ` +
        `applies to it, and not "${client.name}". Give one client both addresses, and the rules of both.`
  }
}

/** A single address precedes all networks, and an earlier network precedes those within it. */
function hides(earlier: string, later: string): boolean {
  if (!later.includes('/')) return earlier === later
  const [outer, inner] = [parseIpNetwork(earlier), parseIpNetwork(later)]
  return !!outer && !!inner && outer.bits <= inner.bits && isInNetworks(later.split('/')[0]!, [outer])
}

function* ineffectiveForwarders(lines: readonly string[], listening: readonly string[]) {
  for (const network of lines.flatMap(line => networkInPlaceOfDomain(line) ?? [])) yield notADomain(network)
  for (const { domain, forwarders } of forwardRules(lines)) {
    const text = nameText(domain).slice(0, -1)
    if (isIpAddress(text)) yield notADomain(text)
    if (!/^([\w.-]*|[\d./-]+\.in-addr\.arpa)$/.test(text))
      yield `No name is in the domain "${text}" of a forwarder. Write one domain without an asterisk, as in ` +
        '"corp.example=192.168.1.1", which includes the names below it.'
    for (const server of forwarders.map(parseForwarder))
      if (server.kind !== 'file' && listening.some(own => reaches(server, own)))
        yield `The forwarder ${server.label} is this resolver, which would ask itself. Name another server.`
  }
}

function notADomain(addresses: string): string {
  return (
    `A forwarder is for a domain, and ${addresses} is not one. For the names of the addresses in a network, write ` +
    'its reverse zone, as in "1.168.192.in-addr.arpa=192.168.1.1" for 192.168.1.0/24.'
  )
}

/** The kernel takes the unspecified address for this machine. */
function reaches({ address, port }: ForwarderServer, listener: string): boolean {
  const own = listener.replace(/^\w+:\/\/|\/[\w-]*$/g, '')
  const plain = address === 'localhost' ? '127.0.0.1' : plainAddress(address)
  if (plain === '0.0.0.0' || plain === '::') return own.endsWith(`:${port}`)
  return own === `${urlHost(plain)}:${port}`
}
