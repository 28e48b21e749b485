// Chooses the addresses that an edge announces and listens at, at its first set-up and at every later one.
//
// An option always applies. A value that the set-up found is found again. A value of the operator stays, unless the
// edge listened there and the machine has lost that address.

import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { addressText, isPrivateAddress, parseIpv6 } from '../../../base/ip-address.ts'
import type { Infer } from '../../../base/schema.ts'
import { isLocalAddress, type Machine } from './own-addresses.ts'

export const addressSettings = ['edge.address', 'edge.ipv6', 'edge.listen'] as const
type Name = (typeof addressSettings)[number]
export type EdgeAddresses = Record<Name, string>

/** What a set-up wrote, and whether it found the value by itself. */
export const lastChoice = v.record(v.string(), v.object({ value: v.string(), isFound: v.boolean() }))
export type LastChoice = Infer<typeof lastChoice>

export interface AddressSources {
  /** From the command line. */
  readonly given: Partial<EdgeAddresses>
  /** From the settings file. */
  readonly written: Partial<EdgeAddresses>
  /** Undefined before the first set-up; empty if the record is missing or damaged. */
  readonly last: LastChoice | undefined
}

export interface AddressChoice {
  /** A setting that is empty by default and not written yet is left out. */
  readonly values: Partial<EdgeAddresses>
  readonly last: LastChoice
  readonly warnings: readonly string[]
}

interface Chosen {
  readonly value: string
  readonly isFound: boolean
  readonly warning?: string | undefined
}

/** The entries of edge.listen that stay, and whether the set-up may add others. */
interface Listeners {
  readonly kept: readonly string[]
  readonly isFound: boolean
  readonly isOpen: boolean
}

const isIpv6 = (address: string): boolean => address.includes(':')
const entriesOf = (list = ''): string[] => list.split(',').filter(entry => entry !== '')

/** Fault input/invalid if the edge would have no address, or could not listen at one. */
export async function chooseAddresses(sources: AddressSources, machine: Machine): Promise<AddressChoice> {
  const address = await choosePublic(sources, machine)
  const listeners = listenersOf(sources, machine)
  const ipv6 = chooseIpv6(sources, address.value, listeners, machine)
  const listen = chooseListen(sources, { address: address.value, ipv6: ipv6.value }, listeners, machine)
  const all = { 'edge.address': address, 'edge.ipv6': ipv6, 'edge.listen': listen }
  const names = addressSettings.filter(
    name => all[name].value !== '' || name in sources.written || name in sources.given,
  )
  return {
    values: Object.fromEntries(names.map(name => [name, all[name].value])),
    last: Object.fromEntries(
      names.map(name => [name, { value: all[name].value, isFound: all[name].isFound }]),
    ),
    warnings: [address, ipv6, listen].flatMap(({ warning }) => warning ?? []),
  }
}

function canListen({ addresses }: Machine, address: string): boolean {
  const octets = parseIpv6(address)
  return (
    /^(127\.|0\.0\.0\.0$|::$)/.test(address) || addresses.includes(octets ? addressText(octets) : address)
  )
}

function wasFound({ written, last }: AddressSources, name: Name): boolean {
  return written[name] === undefined || (last?.[name]?.isFound === true && last[name].value === written[name])
}

function ownIpv4({ source, addresses }: Machine): string[] {
  return [source ?? [], addresses].flat().filter(address => !isIpv6(address))
}

async function choosePublic(sources: AddressSources, machine: Machine): Promise<Chosen> {
  const { given, written, last } = sources
  const old = written['edge.address']
  const own = ownIpv4(machine).find(address => !isLocalAddress(address))
  const isEdited = last === undefined || (last['edge.address']?.value ?? old) !== old
  const wanted = given['edge.address'] ?? (isEdited ? old : undefined)
  const present = wanted ?? old
  const isFound = wanted === undefined && wasFound(sources, 'edge.address')
  if (present !== undefined && canListen(machine, present)) return { value: present, isFound }
  const reported = await machine.seenAddress()
  // An edge in the same local network may see a private address, which visitors cannot reach.
  const seen =
    reported && present && isLocalAddress(reported) && !isLocalAddress(present) ? undefined : reported
  const found = seen ?? own
  const local = entriesOf(written['edge.listen']).filter(entry => !isIpv6(entry))
  const wasTranslated = local.length > 0 && !local.includes(old ?? '')
  if (present === undefined || (wanted === undefined && !wasTranslated))
    return { value: found ?? privateSuccessor(old, machine), isFound: true }
  // Every machine can listen at 0.0.0.0, so that does not confirm a detected address.
  const isStillInside = local.some(one => (one === '0.0.0.0' ? !isFound : canListen(machine, one)))
  const hasLeftTranslation = own !== undefined && found === own && !isStillInside
  if (wanted === undefined && ((isFound && seen !== undefined) || hasLeftTranslation))
    return { value: found!, isFound: true }
  const warning =
    found === undefined || found === present
      ? undefined
      : `edge.address stays ${present}, but this machine seems to have ${found}. ` +
        `If that is its new address, run \`sudo inxt edge join --address ${found}\` here.`
  return { value: present, isFound, warning }
}

/** Replaces a lost private address with another private one. Otherwise throws, and the operator must name it. */
function privateSuccessor(old: string | undefined, machine: Machine): string {
  const local = ownIpv4(machine).find(isPrivateAddress)
  if (local !== undefined && isPrivateAddress(old ?? '')) return local
  const lost = old === undefined ? '' : `has lost ${old}, and `
  throw new Fault('input/invalid', `this machine ${lost}has no public IPv4 address of its own`, {
    meaning: 'Behind NAT, as in most clouds, only the provider or the router knows that address.',
    hint: `Add --address with the public address.${local ? ` For a network without one, add --address ${local}` : ''}`,
  })
}

function listenersOf(sources: AddressSources, machine: Machine): Listeners {
  const { given, written } = sources
  const typed = entriesOf(given['edge.listen'])
  if (typed.length > 0) return { kept: typed, isFound: false, isOpen: false }
  const entries = 'edge.listen' in given ? [] : entriesOf(written['edge.listen'])
  const kept = entries.filter(entry => canListen(machine, entry))
  const isFound = kept.length === 0 || wasFound(sources, 'edge.listen')
  if (isFound) return { kept: kept.filter(entry => !isIpv6(entry)), isFound, isOpen: true }
  return { kept, isFound, isOpen: kept.length < entries.length || Boolean(given['edge.ipv6']) }
}

function chooseIpv6(
  sources: AddressSources,
  address: string,
  listeners: Listeners,
  machine: Machine,
): Chosen {
  const { given, written } = sources
  if (given['edge.ipv6'] !== undefined) return { value: given['edge.ipv6'], isFound: false }
  const old = written['edge.ipv6'] ?? ''
  const wasListenedAt = listeners.isOpen && !listeners.kept.some(isIpv6)
  if (!wasFound(sources, 'edge.ipv6') && (old === '' || canListen(machine, old) || !wasListenedAt))
    return { value: old, isFound: false }
  // A network of private addresses must not become public by itself.
  const candidates = isLocalAddress(address) ? [] : machine.ipv6
  const usable = candidates.filter(
    one => listeners.isOpen || listeners.kept.includes('::') || listeners.kept.includes(one),
  )
  const value = usable.includes(old) ? old : (usable[0] ?? '')
  const warning =
    value === '' && candidates.length > 0
      ? `edge.listen leaves out ${candidates[0]}, so the edge has no IPv6. ` +
        `To add it, run \`sudo inxt edge join --ipv6 ${candidates[0]}\` here.`
      : undefined
  return { value, isFound: true, warning }
}

function chooseListen(
  { given }: AddressSources,
  { address, ipv6 }: { readonly address: string; readonly ipv6: string },
  { kept, isFound, isOpen }: Listeners,
  machine: Machine,
): Chosen {
  const isOwn = canListen(machine, address)
  const hasIpv6 = kept.some(
    entry => isIpv6(entry) && (entry === '::' || entry === ipv6 || !canListen(machine, ipv6)),
  )
  const lacksIpv6 = ipv6 !== '' && !hasIpv6
  if (lacksIpv6 && isFound && !canListen(machine, ipv6)) {
    throw new Fault('input/invalid', `this machine does not have the IPv6 address ${ipv6}`, {
      meaning: 'DNS would list an address where the edge cannot listen. Nothing was changed.',
      hint: `Add the address to an interface, or ${'edge.ipv6' in given ? 'leave out --ipv6' : 'add --ipv6 none'}.`,
    })
  }
  if (isFound && isOwn) return { value: '', isFound }
  const addsIpv6 = lacksIpv6 && isOpen && canListen(machine, ipv6)
  const ipv4 = isOpen && kept.every(isIpv6) ? [isOwn ? address : (machine.source ?? '0.0.0.0')] : []
  const warning =
    lacksIpv6 && !addsIpv6 ? `DNS lists ${ipv6}, but edge.listen omits that address.` : undefined
  return { value: [...ipv4, ...kept, ...(addsIpv6 ? [ipv6] : [])].join(), isFound, warning }
}
