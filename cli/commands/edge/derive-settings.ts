// Derives the settings of a server from its settings file, the options and the machine. The set-up and the restore of a
// backup both use it. Nothing is written here.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../../base/text/json-with-comments.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import type { SettingName, Settings } from '../../../config/all-settings.ts'
import { usualAuthority } from '../../../config/certificate-settings.ts'
import { valueSpans, withSettings } from '../../../config/edit-settings.ts'
import { assignmentLayer } from '../../../config/io/read-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { sharingSettings } from '../../../config/sharing-settings.ts'
import type { ChainPeer } from '../../../registry-contract/built-in/blocks.ts'
import {
  distinctPeers,
  edgeUrls,
  isEdgeUrls,
  parseEdgeUrls,
} from '../../../registry-contract/built-in/edge-urls.ts'
import { accepts } from '../../../registry-contract/built-in/edge-views.ts'
import { askEdge } from '../../../registry-contract/built-in/io/edge-rpc.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import { addressSettings, chooseAddresses, type LastChoice, lastChoice } from './choose-addresses.ts'
import { inspectMachine } from './own-addresses.ts'
import { eachPart } from './server-parts.ts'

export interface SettingOptions {
  address?: string | undefined
  listen?: string | undefined
  ipv6?: string | undefined
  email?: string
  authority?: string
  rpc?: string
  set?: string[]
  hosting?: boolean
  foreground?: boolean
  behind?: string
  inFront?: boolean
}

/** Information that an edge gets from the network. */
export interface Surroundings {
  readonly suffix: string
  /** Empty for the first edge, or without an invitation. */
  readonly edges: readonly ChainPeer[]
  readonly authority?: string | undefined
  readonly contact?: string | undefined
  readonly privateNetworks?: string | undefined
  /** Defaults that only an open network has. */
  readonly ofOpenNetwork?: Partial<Settings>
}

export interface ServerState {
  readonly data: string
  /** Path of the settings file, for error messages. */
  readonly config: string
  /** Content of the settings file. */
  readonly text: string
  /** Undefined until the server has joined. */
  readonly member: { readonly peerKey: string; readonly last: LastChoice } | undefined
}

export interface DerivedSettings {
  readonly text: string
  readonly settings: Settings
  /** Addresses that differ from the member's previous ones. */
  readonly changes: Readonly<Record<string, string>>
  readonly last: LastChoice
  readonly warnings: readonly string[]
}

export const lastChoiceName = 'chosen-addresses.json'
const duplicateMs = 2000

/** Reads the folder of a server that has joined. Fault config/unreadable if it has lost its identity. */
export async function memberIn(data: string): Promise<ServerState['member']> {
  const peerKey = peerKeyOf((await identityIn(data)).key)
  const record = await readJson(join(data, lastChoiceName)).catch(withoutFault)
  return { peerKey, last: v.is(lastChoice, record) ? record : {} }
}

export function knownEdges(settings: Settings): ChainPeer[] {
  return isEdgeUrls(settings['chain.rpc']) ? parseEdgeUrls(settings['chain.rpc']) : []
}

/** An option replaces a setting. A default fills a setting that the file lacks. Faults: config/*, input/invalid. */
export async function deriveSettings(
  { data, config, text, member }: ServerState,
  options: SettingOptions,
  network: Surroundings,
): Promise<DerivedSettings> {
  const file = { source: config, values: parseJsonText(text, keepLastKey) }
  const before = settingsFrom([file])
  const layer = optionLayer(options)
  const typed = settingsFrom([file, layer])
  const names = Object.keys(layer.values as object) as SettingName[]
  const given: Partial<Settings> = Object.fromEntries(names.map(name => [name, typed[name]]))
  const spans = valueSpans(text)
  const written = Object.fromEntries(
    addressSettings.flatMap(name => (spans.has(name) ? [[name, before[name]]] : [])),
  )
  const others = distinctPeers([...network.edges, ...knownEdges(before)]).filter(
    ({ peerKey }) => peerKey !== member?.peerKey,
  )
  const machine = await inspectMachine(others)
  const { values, last, warnings } = await chooseAddresses({ given, written, last: member?.last }, machine)
  const offer: Partial<Settings> = Object.assign(
    {},
    ...(await eachPart(part => part.defaults?.(options, data))),
  )
  const defaults = Object.entries({
    ...usualSettings(data, given, network),
    ...network.ofOpenNetwork,
    ...offer,
  }).filter(([name, value]) => value !== '' && !spans.has(name))
  const chosen = { ...Object.fromEntries(defaults), ...given, ...values }
  const shared = sharingSettings({ ...before, ...chosen }, options)
  const derived = withSettings(text, { ...chosen, ...shared })
  const settings = settingsFrom([{ source: config, values: parseJsonText(derived, keepLastKey) }])
  if (member === undefined) return { text: derived, settings, changes: {}, last, warnings }
  const changed = addressSettings.filter(name => settings[name] !== before[name])
  if (
    changed.includes('edge.address') &&
    !('edge.address' in given) &&
    !machine.addresses.includes(ownEndpoint(before).address)
  )
    await requireGone({ ...publicEdgeAddress(before), peerKey: member.peerKey }, settings)
  const changes = Object.fromEntries(changed.map(name => [name, settings[name]]))
  const own = { text: derived, settings, changes, last, warnings }
  return network.ofOpenNetwork ? own : withOwnEdge(own, member.peerKey, knownEdges(settings))
}

/** Commands on this server fall back to the other entries of chain.rpc, so a stolen server must not stay there. */
export async function withoutRemovedEdges(derived: DerivedSettings): Promise<DerivedSettings> {
  const [own, ...others] = knownEdges(derived.settings)
  if (own === undefined || others.length === 0) return derived
  const limits = { timeoutMs: 5000, signal: new AbortController().signal }
  const view = await askEdge(own, 'eth_chainId', [], limits).catch(withoutFault)
  if (view === undefined || others.every(edge => accepts(view, edge))) return derived
  return withOwnEdge(derived, own.peerKey, view.edges)
}

/** Commands ask the first entry of chain.rpc first, so that is the edge of this server. */
export function withOwnEdge(
  derived: DerivedSettings,
  peerKey: string,
  others: readonly ChainPeer[],
): DerivedSettings {
  const own = { ...ownEndpoint(derived.settings), peerKey }
  const rpc = { 'chain.rpc': edgeUrls(distinctPeers([own, ...others])) }
  return { ...derived, text: withSettings(derived.text, rpc), settings: { ...derived.settings, ...rpc } }
}

function optionLayer(options: SettingOptions) {
  const { address, listen, ipv6, email, authority, rpc, hosting, behind, set = [] } = options
  const named = {
    'edge.address': address,
    'edge.listen': listen,
    'edge.ipv6': ipv6 === 'none' ? '' : ipv6,
    'certificates.authority': authority,
    'chain.rpc': rpc,
    'http.behind': behind,
    'hosting.run': hosting ? 'on' : undefined,
    'certificates.contact': email && `mailto:${email}`,
  }
  return assignmentLayer([
    ...set,
    ...Object.entries(named).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`)),
  ])
}

function usualSettings(data: string, given: Partial<Settings>, network: Surroundings): Partial<Settings> {
  const authority = given['certificates.authority'] ?? (network.authority || usualAuthority)
  const hasTls = authority !== 'none' && given['http.tlsPort'] !== 0
  return {
    'edge.suffix': network.suffix,
    'dns.port': 53,
    'http.port': 80,
    'http.tlsPort': hasTls ? 443 : 0,
    'certificates.authority': hasTls ? authority : 'none',
    'certificates.contact': network.contact ?? '',
    'origin.privateNetworks': network.privateNetworks ?? '',
    'chain.addresses': join(data, 'contracts.json'),
  }
}

/** Prevents a cloned disk or a test restore from replacing an edge that is still running. */
async function requireGone(old: ChainPeer, settings: Settings): Promise<void> {
  const limits = { timeoutMs: duplicateMs, signal: AbortSignal.timeout(duplicateMs) }
  if ((await askEdge(old, 'eth_chainId', [], limits).catch(withoutFault)) === undefined) return
  throw new Fault('input/invalid', `this edge still runs at ${old.address}`, {
    meaning: 'Two machines with one key would keep replacing each other. Nothing was changed.',
    hint: `To move the edge to this machine, stop it there, and add --address ${settings['edge.address']} here.`,
  })
}
