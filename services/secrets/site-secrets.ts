// The secrets of sites, which functions read in `env`.
//
// They are among the values of a site, but apart from its keys: three edges that the owner admits store them, and every
// admitted edge reads them over the encrypted channel between edges. So an edge that the owner admits later needs
// nothing from the owner. On disk, each edge encrypts them with its own identity. docs/design/publishing.md has the
// reasons.

import { LRUCache } from 'lru-cache'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { boundedCache } from '../../base/cache-bound.ts'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../base/concurrency/single-flight.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, type FaultDetails, isFault, withoutFault } from '../../base/fault.ts'
import { DamageFault } from '../../base/io/damaged-files.ts'
import { createEpoch, type Epoch, revokeLeases } from '../../base/io/threads/leased-answers.ts'
import { keyIdOf } from '../../content/private-files.ts'
import {
  parseSecret,
  previewMark,
  type SiteSecret,
  secretsPurpose,
  signerOfSecret,
} from '../../registry-contract/signed/site-secret.ts'
import { noSecrets, type SecretValues } from '../function-files/options-file.ts'
import type { Host } from '../host.ts'
import type { ReplicatedValues } from '../key-value/replicated-values.ts'
import { type Marks, polledMax, pollMs, type SecretWatch } from '../key-value/secret-watch.ts'
import { isSecretSpace, isSpaceOf, labelOfSpace, spaceOf } from '../key-value/value-spaces.ts'
import type { StoredValue, ValueStore } from '../key-value/value-store.ts'
import { labelOfTenure, type Tenures } from '../tenures.ts'

/** Encrypts for this edge alone. */
export interface OwnSeal {
  readonly seal: (text: Uint8Array) => Uint8Array
  /** Fault bytes/malformed. */
  readonly open: (box: Uint8Array) => Uint8Array
}

export const secretsKey = 'all'
/** Limit per site. */
const secretsMax = 64
/** Includes tombstones, which are kept so that no stale copy or replayed request brings a secret back. */
const entriesMax = 512
const sitesMax = 1000
/** How long an edge caches secrets. */
const freshMs = 10_000
/** Tolerated clock skew between owners and edges. */
const aheadMsMax = 300_000
/** Size of the signer cache. Verifying a signature takes a millisecond. */
const checkedMax = 4096

/** Whether the signer of a secret has had the right; undefined for an expired name, which may be renewed. */
type Check = (label: string, secret: SiteSecret) => boolean | undefined

export function createSecretCheck(
  sites: Pick<Host['sites'], 'ownerOf' | 'hasEverActed'>,
  network: string,
): Check {
  const signers = boundedCache<string, string>(checkedMax)
  return (label, secret) => {
    if ((secret.network ?? network) !== network) return false
    if (sites.ownerOf(label) === undefined) return undefined
    const text = JSON.stringify([label, secret])
    const signer = signers.get(text) ?? signerOfSecret(label, secret) ?? 'nobody'
    signers.set(text, signer)
    return sites.hasEverActed(signer, label, 'secrets')
  }
}

/**
 * Encrypts the secrets in `store`, and accepts from other edges only what `isSigned` accepts. An older value never
 * replaces a newer one, whatever version the other edge states.
 */
export function withSecrets(store: ValueStore, { seal, open }: OwnSeal, isSigned: Check): ValueStore {
  const get = async (site: string, key: string): Promise<StoredValue | undefined> => {
    const found = await store.get(site, key)
    try {
      return found?.value && { ...found, value: open(found.value) }
    } catch (error) {
      // The identity of this edge was replaced. Other edges have the secrets.
      if (isFault(error)) return undefined
      throw error
    }
  }
  /** The key of a version never changes, so no edge may replace or remove it. */
  const sealedKey = (id: string, stored: StoredValue): StoredValue => {
    if (stored.value === undefined || keyIdOf(stored.value) !== id)
      throw new Fault('bytes/malformed', 'the key of a version does not match its id')
    return { ...stored, value: seal(stored.value), expiresAt: undefined }
  }
  const sealed = async (site: string, key: string, value: StoredValue): Promise<StoredValue> => {
    if (!isSpaceOf('secrets', site)) return sealedKey(key, value)
    const label = labelOfSpace(site)
    const before = decodeSecrets((await get(site, key))?.value)
    const all = merge(before, decodeSecrets(value.value), one => isSigned(label, one))
    // The store keeps the higher version, and the other edge may have a later secret under a lower one.
    const own = areSame(all, before) ? undefined : await store.get(site, key)
    const version = Math.max(value.version, (own?.version ?? 0) + 1)
    return { ...value, version, value: seal(encode(all)), expiresAt: undefined }
  }
  const inTurn = createKeyedMutex()
  return {
    get: (site, key) => (isSecretSpace(site) ? get(site, key) : store.get(site, key)),
    put: (site, key, value) =>
      isSecretSpace(site)
        ? inTurn(site, async () => store.put(site, key, await sealed(site, key, value)))
        : store.put(site, key, value),
    swap: (site, key, expected, value) =>
      isSecretSpace(site)
        ? inTurn(site, async () => store.swap(site, key, expected, await sealed(site, key, value)))
        : store.swap(site, key, expected, value),
    list: (site, range) => store.list(site, range),
    sites: () => store.sites(),
    close: () => store.close(),
  }
}

/** Returns `withSecrets` for the keys and the names of an edge. */
export function secretsInStore({ peers, sites, networkId }: Host): (store: ValueStore) => ValueStore {
  const seal: OwnSeal = {
    seal: text => peers.seal(peers.self, text, secretsPurpose),
    open: box => peers.open(box, secretsPurpose),
  }
  return store => withSecrets(store, seal, createSecretCheck(sites, networkId))
}

/** Keeps the newer of two with the same name, and all that are in use before the dates of removed ones. */
function merge(
  own: readonly SiteSecret[],
  others: readonly SiteSecret[],
  isSigned: (secret: SiteSecret) => boolean | undefined,
): SiteSecret[] {
  const newest = new Map(own.map(secret => [secret.key, secret]))
  for (const secret of others) {
    const before = newest.get(secret.key)
    if (before?.signature === secret.signature) continue
    const isValid = isSigned(secret)
    const isNewer = before === undefined || isLater(secret, before) || isSigned(before) === false
    if (isValid ? isNewer : isValid === undefined && before === undefined) newest.set(secret.key, secret)
  }
  const oldestFirst = [...newest.values()].sort((a, b) => a.at - b.at)
  const used = oldestFirst.filter(({ value }) => value !== null)
  const removed = oldestFirst.filter(({ value }) => value === null)
  return [...used, ...removed.reverse()].slice(0, entriesMax)
}

/** Two sides of a partition may have stored different values with the same time. */
const isLater = (a: SiteSecret, b: SiteSecret): boolean =>
  a.at === b.at ? a.signature > b.signature : a.at > b.at

function areSame(a: readonly SiteSecret[], b: readonly SiteSecret[]): boolean {
  const signatures = new Set(a.map(({ key, signature }) => key + signature))
  return a.length === b.length && b.every(({ key, signature }) => signatures.has(key + signature))
}

const encode = (secrets: readonly SiteSecret[]): Uint8Array => utf8(JSON.stringify(secrets))

export function decodeSecrets(bytes: Uint8Array | undefined): SiteSecret[] {
  const all = bytes && jsonOf(bytes)
  return Array.isArray(all) ? all.slice(0, entriesMax).flatMap(one => parseSecret(one) ?? []) : []
}

/** Returns undefined for invalid JSON. */
export function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(fromUtf8(bytes) ?? '')
  } catch {
    return undefined
  }
}

/** Another edge has later secrets, so the last ones must not be used. */
class OutdatedSecrets extends Fault {}

export interface CachedSecrets {
  /** The result is at most ten seconds old. Fault function/unavailable if no edge that stores them answers. */
  of(label: string, isPreview?: boolean): SecretValues | Promise<SecretValues>
  /** Returns how long another thread may use the result of `of`, unless `epoch` changes. */
  freshForMs(label: string, isPreview?: boolean): number
  readonly epoch: Epoch
}

export interface SiteSecrets extends CachedSecrets {
  /** Reads the secrets of the live site, however fresh the known ones are. */
  reread(label: string): Promise<SecretValues>
  /** Names, dates and signers. */
  list(label: string): Promise<{ key: string; at: number; by: string | undefined }[]>
  /** Resolves when `copies` edges have it on disk. Faults: secret/refused, net/unreachable, store/full. */
  set(label: string, json: unknown, copies?: number): Promise<void>
  /** Asks the replicas of the sites in use whether secrets have changed. */
  poll(): Promise<void>
  /** Reads the secrets that have changed, so that the next request finds them here. */
  readChanged(): Promise<void>
}

interface DatedSecrets {
  readonly secrets: SecretValues
  readonly readAt: number
}

interface LastRead {
  readonly all: SiteSecret[]
  readonly marks: Marks
  readonly answered: readonly string[]
  readonly era: number
  /** False if a replica and this edge differ, because one of them may accept the signer of a secret only later. */
  readonly isComplete: boolean
}

/**
 * Reads the secrets of a site at most once in `freshMs`, for all callers. While they cannot be read, the last ones
 * count. `read` throws Faults, or returns undefined if no edge that answers has any. They are read again early when the
 * result of `eraOf` changes. `recall` saves the read if it knows that earlier secrets were still current recently.
 */
export function cacheSecrets(
  read: (label: string) => Promise<SecretValues | undefined>,
  now: () => number,
  freshMs: number,
  eraOf = (): number => 0,
  recall?: (label: string) => DatedSecrets | undefined,
): CachedSecrets & {
  readonly reread: (label: string) => Promise<SecretValues>
  readonly forget: (label: string) => void
} {
  const known = new LRUCache<string, DatedSecrets & { readonly era: number }>({ max: sitesMax })
  const reads = createSingleFlight<SecretValues>()
  const epoch = createEpoch()
  const forget = (label: string): void => {
    known.delete(label)
    revokeLeases(epoch)
  }
  const freshForMs = (label: string): number => {
    const last = known.get(label)
    // The clock may have been set back.
    return last?.era === eraOf() ? freshMs - Math.abs(now() - last.readAt) : 0
  }
  const keep = (label: string, { secrets, readAt }: DatedSecrets, era: number): SecretValues => {
    if (secrets.version !== (known.get(label)?.secrets ?? secrets).version) revokeLeases(epoch)
    known.set(label, { secrets, readAt, era })
    return secrets
  }
  const refresh = async (label: string): Promise<SecretValues> => {
    const era = eraOf()
    try {
      const secrets = (await read(label)) ?? known.get(label)?.secrets ?? noSecrets
      return keep(label, { secrets, readAt: now() }, era)
    } catch (cause) {
      if (!isFault(cause)) throw cause
      if (cause instanceof OutdatedSecrets && known.has(label)) forget(label)
      const last = known.get(label)
      if (last !== undefined) return last.secrets
      if (cause instanceof DamageFault) throw new Fault('function/unavailable', cause.message, cause)
      throw new Fault('function/unavailable', `this edge cannot read the secrets of ${labelOfSpace(label)}`, {
        cause,
      })
    }
  }
  return {
    of(label) {
      if (freshForMs(label) > 0) return known.get(label)!.secrets
      const recalled = recall?.(label)
      if (recalled && Math.abs(now() - recalled.readAt) < freshMs) return keep(label, recalled, eraOf())
      return reads.join(label, () => refresh(label))
    },
    reread: label => reads.join(label, () => refresh(label)),
    forget,
    freshForMs,
    epoch,
  }
}

export function createSiteSecrets(
  values: Pick<ReplicatedValues, 'copiesOf' | 'sourcesOf' | 'put' | 'change' | 'returns'>,
  watch: SecretWatch,
  isSigned: Check,
  now: () => number,
  tenures: Pick<Tenures, 'keyOf' | 'ownerOf'>,
): SiteSecrets {
  // The owner is part of it, because a hand-over keeps the tenure and must not keep the secrets.
  const idOf = (label: string, isPreview = false): string =>
    `${label} ${tenures.ownerOf(label)} ${isPreview ? previewMark : ''}`
  const lasting = { metadata: undefined, expiresAt: undefined }
  /** Secrets last read, so that an edge never reverts to older ones when only a stale replica answers. */
  const seen = new LRUCache<string, SiteSecret[]>({ max: sitesMax })
  const lastReads = new LRUCache<string, LastRead>({ max: sitesMax })
  /** Merges what all reachable replicas have, and gives the result to them if one lacks something. */
  const catchUp = async (tenure: string): Promise<SiteSecret[]> => {
    const space = spaceOf(tenure, 'secrets')
    const label = labelOfTenure(tenure)
    const before = { marks: watch.marksOf(space, values.sourcesOf(space)), era: values.returns }
    const { copies, atReplicas, isBehind, answered } = await values.copiesOf(space, secretsKey)
    if (isBehind) {
      lastReads.delete(tenure)
      throw new OutdatedSecrets('net/unreachable', `this edge has not caught up with the secrets of ${label}`)
    }
    const lists = copies.map(copy => decodeSecrets(copy?.value))
    const all = lists.reduce(
      (sum, list) => merge(sum, list, one => isSigned(label, one)),
      seen.get(tenure) ?? [],
    )
    const isCovered = (one: SiteSecret): boolean => all.some(own => own.key === one.key && !isLater(one, own))
    const isShared = atReplicas.every(copy => areSame(decodeSecrets(copy?.value), all))
    lastReads.set(tenure, { ...before, all, answered, isComplete: isShared && lists.flat().every(isCovered) })
    if (all.length === 0) return all
    seen.set(tenure, all)
    if (!lists.every(list => areSame(list, all)))
      await values.put(space, secretsKey, encode(all), lasting).catch(withoutFault)
    return all
  }
  const inUse = (tenure: string, all: readonly SiteSecret[]): SiteSecret[] =>
    all.filter(one => one.value !== null && isSigned(labelOfTenure(tenure), one))
  const read = async (tenure: string): Promise<SiteSecret[]> => inUse(tenure, await catchUp(tenure))
  const valuesFor = (id: string, all: readonly SiteSecret[]): SecretValues => {
    const isPreview = id.endsWith(previewMark)
    return valuesOf(all.filter(({ key }) => key.startsWith(previewMark) === isPreview))
  }
  const recall = (id: string): DatedSecrets | undefined => {
    const tenure = tenures.keyOf(labelOfSpace(id))
    const last = lastReads.get(tenure)
    const space = spaceOf(tenure, 'secrets')
    const edges = values.sourcesOf(space)
    if (!last?.isComplete || last.era !== values.returns || watch.hasChanged(space, edges, last.marks))
      return undefined
    return {
      secrets: valuesFor(id, inUse(tenure, last.all)),
      readAt: watch.confirmedAt(edges, last.answered),
    }
  }
  /** Sites that the last poll covers, with their replicas. */
  let watched = new Map<string, string[]>()
  const { of, reread, forget, freshForMs, epoch } = cacheSecrets(
    async id => valuesFor(id, await read(tenures.keyOf(labelOfSpace(id)))),
    now,
    freshMs,
    () => values.returns,
    recall,
  )
  return {
    of: (label, isPreview) => of(idOf(label, isPreview)),
    freshForMs: (label, isPreview) => freshForMs(idOf(label, isPreview)),
    epoch,
    reread: label => reread(idOf(label)),
    poll() {
      const polled = new Set<string>()
      watched = new Map()
      for (const tenure of lastReads.keys()) {
        const edges = values.sourcesOf(spaceOf(tenure, 'secrets'))
        if (polled.union(new Set(edges)).size > polledMax) break
        for (const edge of edges) polled.add(edge)
        watched.set(tenure, edges)
      }
      return watch.poll([...polled])
    },
    async readChanged() {
      for (const [tenure, edges] of watched) {
        const last = lastReads.peek(tenure)
        if (last === undefined) continue
        if (last.era === values.returns && !watch.hasChanged(spaceOf(tenure, 'secrets'), edges, last.marks))
          continue
        // After a failure, the next request reads them.
        if ((await catchUp(tenure).catch(withoutFault)) === undefined) lastReads.delete(tenure)
      }
    },
    list: async label =>
      (await read(tenures.keyOf(label))).map(one => ({
        key: one.key,
        at: one.at,
        by: signerOfSecret(label, one),
      })),
    async set(label, json, copies = 1) {
      const secret = parseSecret(json)
      if (secret === undefined) throw refused('it is malformed')
      if (!isSigned(label, secret))
        throw refused(`its signer has no right to ${label}, or it is for another network`)
      const known = await catchUp(tenures.keyOf(label))
      const space = spaceOf(tenures.keyOf(label), 'secrets')
      const requireCopies = async (
        counts: (list: SiteSecret[]) => boolean,
        outcome: string,
      ): Promise<void> => {
        if (copies === 1) return
        const found = (await values.copiesOf(space, secretsKey, copies)).copies.filter(copy =>
          counts(decodeSecrets(copy?.value)),
        )
        if (found.length >= copies) return
        const what = `${outcome}: it needs ${copies} edges, and all but ${found.length} are offline or full`
        throw new Fault('net/unreachable', what, {
          meaning: 'The change would be lost if one disk failed.',
          hint: 'Run the command again when more edges are available. --copies 1 accepts a single copy.',
        })
      }
      await requireCopies(() => true, 'the secret was not stored')
      await values.change(space, secretsKey, current => {
        const before = merge(decodeSecrets(current?.value), known, one => isSigned(label, one))
        const last = before.find(({ key }) => key === secret.key)
        if (last !== undefined && last.at >= secret.at && isSigned(label, last)) {
          if (last.signature !== secret.signature) throw changedLater(last)
        } else if (secret.at > Math.max(now() + aheadMsMax, (last?.at ?? 0) + 1))
          throw refused('its date is in the future: is one of the clocks wrong?')
        const all = merge(before, [secret], one => isSigned(label, one))
        const isAdded = secret.value !== null && typeof last?.value !== 'string'
        if (isAdded && all.filter(({ value }) => value !== null).length > secretsMax)
          throw refused(`${label} has ${secretsMax} secrets already`)
        if (!all.some(({ signature }) => signature === secret.signature))
          throw refused('its date is too far in the past: is one of the clocks wrong?')
        return { value: encode(all), ...lasting }
      })
      // This edge may not be a replica.
      watch.count(space)
      forget(idOf(label, secret.key.startsWith(previewMark)))
      const hasIt = (list: SiteSecret[]): boolean =>
        list.some(one => one.key === secret.key && one.at >= secret.at)
      await requireCopies(hasIt, 'the secret is in use, but not safe')
    },
  }
}

/** A single server has nobody to ask, and only checks now and then whether that is still so. */
export function keepSecretsCurrent(host: Host, secrets: Pick<SiteSecrets, 'poll' | 'readChanged'>): void {
  const { peers, clock } = host
  const isAlone = (): boolean => peers.registered().every(({ peer }) => peer === peers.self)
  const every = (intervalMs: number, what: string, task: () => Promise<void>): void =>
    host.every(
      () => (isAlone() ? freshMs : intervalMs),
      what,
      async () => (isAlone() ? undefined : task()),
    )
  // A dead edge must not hold up the polling of the others.
  every(pollMs, 'watching secrets', () => within(clock, pollMs / 4, secrets.poll()))
  every(pollMs / 2, 'reading changed secrets', secrets.readChanged)
}

function valuesOf(secrets: readonly SiteSecret[]): SecretValues {
  const present = secrets.toSorted((a, b) => (a.key < b.key ? -1 : 1))
  if (present.length === 0) return noSecrets
  return {
    version: present.map(({ key, at, signature }) => `${key} ${at} ${signature.slice(2, 10)}`).join(),
    values: Object.fromEntries(present.map(({ key, value }) => [key.replace(previewMark, ''), value!])),
  }
}

function refused(why: string, details?: FaultDetails): Fault {
  return new Fault('secret/refused', `the secret was not stored: ${why}`, { details })
}

function changedLater({ key, at }: SiteSecret): Fault {
  return refused(`${key} was changed later, at ${new Date(at).toISOString()}`, { changedAt: at })
}
