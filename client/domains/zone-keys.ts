// The folder with the DNSSEC keys of a zone, and its key ring.
//
// By default, keys lie beside the user's settings and not beside the zone file, because that folder may be published.

import { join } from 'node:path'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { settingsFolder } from '../../base/io/environment-variables.ts'
import { makeFolder, unwritten } from '../../base/io/file.ts'
import { lockFolder } from '../../base/io/folder-lock.ts'
import { type Algorithm, algorithms } from '../../resolver/dnssec/algorithms.ts'
import { type KeyFolder, type KeyStore, openKeyFolder } from '../../resolver/dnssec/io/key-folder.ts'
import { fileNameOf } from '../../resolver/dnssec/key-file.ts'
import { clockErrorMaxS, clockLeapOf, type Keyring, requireZone } from '../../resolver/dnssec/keyring.ts'
import { firstKey, type Role, type Timing } from '../../resolver/dnssec/rollover.ts'
import { foldCase, type Name, parseName } from '../../resolver/wire/name.ts'
import { monitoringApi } from '../../services/monitoring/api.ts'

export type KeyPassphrases = Parameters<typeof openKeyFolder>[2]

export interface OpenKeys extends AsyncDisposable {
  readonly apex: Name
  readonly keys: KeyStore
  /** Undefined if the zone has no keys yet. */
  readonly ring: Keyring | undefined
  readonly nowS: number
}

export interface ZoneKeys extends OpenKeys {
  readonly keys: KeyFolder
}

export function zoneOf(text: string): Name {
  return foldCase(parseName(text))
}

export function nowInS(): number {
  return Math.floor(Date.now() / 1000)
}

export function timeText(atS: number): string {
  return Number.isFinite(atS)
    ? `${new Date(atS * 1000).toISOString().slice(0, 16).replace('T', ' ')} UTC`
    : 'never'
}

export const keyFoldersRoot = (): string => join(settingsFolder(), 'zones')

export function defaultKeyFolder(apex: Name): string {
  return join(keyFoldersRoot(), fileNameOf(apex).replace(/\.$/, '') || 'root')
}

const askedPeersMax = 5

async function confirmsClock(edges: readonly EdgeEndpoint[]): Promise<boolean> {
  const ask = (edge: EdgeEndpoint) =>
    callEdge(edge, monitoringApi.condition, { timeoutMs: 5000 }).catch(withoutFault)
  const times = (await Promise.all(edges.slice(0, askedPeersMax).map(ask))).flatMap(one => one?.now ?? [])
  return 2 * times.filter(at => Math.abs(at - Date.now()) <= 1000 * clockErrorMaxS).length > times.length
}

/**
 * Opens and locks the folder. Keys may rest for years while edges sign, so `edges` can confirm an implausible clock.
 * Faults: state/locked, state/broken, config/invalid, config/unreadable.
 */
export async function openKeys(
  options: { readonly zone: string; readonly keys?: string | undefined; readonly trustClock?: boolean },
  passphrases: KeyPassphrases,
  edges?: readonly EdgeEndpoint[],
): Promise<ZoneKeys> {
  const apex = zoneOf(options.zone)
  const folder = options.keys ?? defaultKeyFolder(apex)
  await makeFolder(folder, 0o700).catch(cause => {
    throw unwritten(folder, cause)
  })
  const keys = openKeyFolder(folder, apex, passphrases)
  const unlock = await lockFolder(folder)
  try {
    await keys.recover()
    const ring = await keys.readRing()
    const nowS = nowInS()
    if (ring !== undefined) requireZone(ring, apex)
    const leap = ring && clockLeapOf(ring, nowS)
    if (leap !== undefined && !options.trustClock && !(await confirmsClock(edges ?? [])))
      throw new Fault('config/invalid', leap, {
        hint: edges
          ? 'The edges do not confirm this time. Correct the clock, or check the edges with `inxt doctor`.'
          : 'Correct the clock. If it is right, add --trust-clock.',
      })
    return { apex, keys, ring, nowS, [Symbol.asyncDispose]: unlock }
  } catch (error) {
    await unlock()
    throw error
  }
}

const algorithmsByName: ReadonlyMap<string, Algorithm> = new Map([
  ['p256', algorithms.ECDSAP256SHA256],
  ['p384', algorithms.ECDSAP384SHA384],
  ['ed25519', algorithms.ED25519],
  ['ed448', algorithms.ED448],
  ['rsasha256', algorithms.RSASHA256],
  ['rsasha512', algorithms.RSASHA512],
])

export function parseAlgorithm(text: string): Keyring['algorithm'] {
  const algorithm = algorithmsByName.get(text.toLowerCase())
  if (algorithm !== undefined) return algorithm
  throw new Fault('input/invalid', `--algorithm ${text} is not supported`, {
    hint: `Use ${[...algorithmsByName.keys()].join(', ')}.`,
  })
}

/** The key ring is written at once, so that the keys are not lost if signing fails. */
export async function firstRing(
  { apex, keys, nowS }: OpenKeys,
  algorithm: Keyring['algorithm'],
  isSplit: boolean,
  timing: Timing,
): Promise<Keyring> {
  const roles: Role[] = isSplit ? ['ksk', 'zsk'] : ['csk']
  const made: ReturnType<typeof firstKey>[] = []
  for (const role of roles) {
    const tags = made.map(({ tag }) => tag)
    const { tag } = await keys.makeKey(algorithm, role, timing.dnskeyTtlS, tags)
    made.push(firstKey(tag, role, nowS))
  }
  const ring = { zone: apex, algorithm, keys: made, timing, usedAtS: nowS }
  await keys.writeRing(ring)
  return ring
}
