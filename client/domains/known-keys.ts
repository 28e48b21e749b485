// Refuses to sign a zone with keys other than those that signed it before.
//
// The parent has a DS record for an earlier key. If that key is missing in the new DNSKEY set, every validating
// resolver rejects the whole domain. So each key of the input and of the previous output must be in the key ring, at
// least as a key that a rollover removed.

import { readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { equalBytes } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { fileLimits, readBytes } from '../../base/io/file.ts'
import { securityOf } from '../../resolver/delegation/evaluate-claims.ts'
import { keyTag } from '../../resolver/dnssec/dnskey.ts'
import { fileNameOf } from '../../resolver/dnssec/key-file.ts'
import { algorithmOf, type Keyring } from '../../resolver/dnssec/keyring.ts'
import { readSignature } from '../../resolver/dnssec/rrsig.ts'
import { types } from '../../resolver/wire/codes.ts'
import { foldCase, type Name, nameText } from '../../resolver/wire/name.ts'
import { dataOctets, type RecordData } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { readMaster } from '../../resolver/zone/parse-zone-file.ts'
import type { Parent } from './ask-parent.ts'
import { dsTextsOf } from './check-move.ts'
import type { KeyChange } from './guard-domain.ts'
import type { ZoneKeys } from './zone-keys.ts'

/** Signers write the records of the zone's own name first, so the whole file need not be parsed. */
const headChars = 256 * 1024

/** Checks the file that is signed. Throws Fault `config/invalid`. */
export function requireKnownInput(
  file: string,
  records: readonly ResourceRecord[],
  apex: Name,
  ring: Keyring | undefined,
): void {
  const [tag] = unknownKeys(records, apex, ring)
  if (tag === undefined) return
  throw new Fault('config/invalid', `${file} was signed by key ${tag}, which is not in the folder`, {
    hint: `Use --keys to name its folder. If the parent has no DS for it, remove its DNSKEY record from ${file}.`,
  })
}

/** Checks the file that will be replaced, if there is one. Throws Fault `config/invalid`. */
export async function requireKnownOutput(file: string, apex: Name, ring: Keyring | undefined): Promise<void> {
  const text =
    (await readBytes(file, fileLimits.large).catch(withoutFault))?.toString('latin1', 0, headChars) ?? ''
  const { records } = readMaster(text, { origin: apex })
  const signers = records.flatMap(({ type, data }) => (type === types.RRSIG ? readSignature(data).tag : []))
  // A key that signed nothing belongs to another provider.
  const tag = unknownKeys(records, apex, ring).find(tag => signers.length === 0 || signers.includes(tag))
  if (tag === undefined) return
  throw new Fault('config/invalid', `${file} was signed by key ${tag}, which is not in the folder`, {
    hint: 'Use --keys to name its folder. To start with new keys, move the file away.',
  })
}

/**
 * Called before the first key of a zone is made. Throws Fault `config/invalid` if there are key files that would be
 * ignored: other signers keep them beside the zone file, or in a format that needs conversion.
 */
export async function requireNoOtherKeys(apex: Name, keyFolder: string, zoneFile?: string): Promise<void> {
  const start = `K${fileNameOf(apex)}+`
  const isKey = (name: string): boolean => name.startsWith(start) && /\.(key|private)$/.test(name)
  const beside = zoneFile === undefined ? undefined : dirname(zoneFile)
  const inFolder = (await namesIn(keyFolder)).find(name => isKey(name) || name.endsWith('.pem'))
  if (inFolder !== undefined) {
    throw new Fault('config/invalid', `${join(keyFolder, inFolder)} is a key that cannot be used as it is`, {
      hint: 'Provide a .key and a .private file in the format of BIND. If it never signed the zone, move it away.',
    })
  }
  const found = beside === undefined ? undefined : (await namesIn(beside)).find(isKey)
  if (beside === undefined || found === undefined) return
  throw new Fault(
    'config/invalid',
    `${join(beside, found)} is a key of this zone, and a new key would replace it`,
    {
      hint: `Use --keys ${beside} to sign with it. If the parent has no DS for it, move it away.`,
    },
  )
}

async function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => [])
}

/** After a replacement, the old folder still has a served zone-signing key, so only keys with a DS record count. */
export function hasKeysAtHand({ ring }: Pick<ZoneKeys, 'ring'>, served: readonly Uint8Array[]): boolean {
  return served.length === 0 || entryPointsOf(served).some(rdata => isKnown(ring, rdata))
}

/** Throws Fault `dns/bogus` if the zone is served with keys of which the folder has none. */
export function requireKeysAtHand(folder: ZoneKeys, served: readonly Uint8Array[]): void {
  if (!hasKeysAtHand(folder, served)) throw missingKeys(folder, served)
}

export function missingKeys({ apex, keys }: ZoneKeys, served: readonly Uint8Array[]): Fault {
  const tags = served.map(keyTag).join(', ')
  return new Fault(
    'dns/bogus',
    `${nameText(apex)} is signed with key ${tags}, which is not in ${keys.folder}`,
    {
      hint:
        'Copy the key folder from the machine that has it, or name it with --keys. If it is lost, use --new-key. ' +
        'If a team keeps the keys, get them with `inxt domain dns sign DOMAIN --from-team`.',
    },
  )
}

/**
 * Throws Fault `dns/bogus` if resolvers ask the edges, and no DS record matches the new keys. Keys that are online
 * already pass, so that a wrong DS record blocks no other work. `remedy` is for keys that the command does not store.
 */
export function requireAcceptedKeys(
  apex: Name,
  { isDelegated, hosts, ds }: Parent,
  { served, entryKeys }: Omit<KeyChange, 'zoneKeys'>,
  remedy?: string,
): void {
  // The edges may not serve a domain yet that has just been added.
  const isAsked = isDelegated || hosts.some(host => 'isEdge' in host && host.isEdge)
  const isOnline = entryKeys.some(key => served.some(other => equalBytes(key, other)))
  if (!isAsked || isOnline || entryKeys.length === 0 || securityOf(apex, ds, entryKeys) !== 'bogus') return
  const domain = nameText(apex).slice(0, -1)
  const other = remedy ?? `add this one there: ${domain}. IN DS ${dsTextsOf(apex, entryKeys)[0]}`
  throw new Fault('dns/bogus', `the parent of ${domain} has a DS record that matches none of the new keys`, {
    hint: `Use the old keys, or remove that record at the registrar, or ${other}`,
  })
}

/** Returns the DNSKEY records of other signers. */
export function otherKeys(
  records: readonly ResourceRecord[],
  apex: Name,
  ring: Keyring | undefined,
): RecordData[] {
  return keysAt(records, apex).filter(data => !isKnown(ring, dataOctets(data)))
}

function keysAt(records: readonly ResourceRecord[], apex: Name): RecordData[] {
  return records
    .filter(({ name, type }) => type === types.DNSKEY && foldCase(name) === apex)
    .map(({ data }) => data)
}

function isKnown(ring: Keyring | undefined, rdata: Uint8Array): boolean {
  return ring?.keys.some(key => key.tag === keyTag(rdata) && algorithmOf(ring, key) === rdata[3]) ?? false
}

/** Tags of the keys in the DNSKEY set that `ring` does not list. Keys that only sign the zone have no DS. */
function unknownKeys(records: readonly ResourceRecord[], apex: Name, ring: Keyring | undefined): number[] {
  const entryPoints = entryPointsOf(keysAt(records, apex).map(dataOctets))
  return entryPoints.filter(rdata => !isKnown(ring, rdata)).map(keyTag)
}

function entryPointsOf(keys: readonly Uint8Array[]): readonly Uint8Array[] {
  const marked = keys.filter(rdata => (rdata[1]! & 1) === 1)
  return marked.length > 0 ? marked : keys
}
