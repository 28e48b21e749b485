// Keys that change some records of a domain, as a key file or by RFC 2136.

import { rm } from 'node:fs/promises'
import { Fault, withoutFault } from '../../base/fault.ts'
import { unwritten, writeNewSecret } from '../../base/io/file.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import type { Grant } from '../../resolver/changes/change.ts'
import { tsigIdentityOf } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { typedName, typedType } from '../../resolver/changes/record-sets.ts'
import { refuseEmpty } from '../operations/optional-lists.ts'
import { admissionOf, admit } from './admit-edges.ts'
import { changeZone, type RecordChange } from './change-zone.ts'
import { adoptKey, dnsKeysOf, keyNamed, revokeKey, serversWith } from './domain-keys.ts'
import {
  type DomainRequest,
  type DomainSession,
  keyFileText,
  openDomain,
  readTsigFile,
} from './domain-session.ts'
import { newGrant, requireNew } from './new-grant.ts'
import { teamOf } from './open-zone.ts'
import { zoneOpener } from './served-records.ts'

export interface DnsKeyRequest extends DomainRequest {
  readonly name: string
}

export interface NewDnsKeyRequest extends DnsKeyRequest {
  /** Record names that the key may change; all if omitted. An empty list is rejected. */
  readonly names?: readonly string[] | undefined
  /** Record types that the key may change; all if omitted. An empty list is rejected. */
  readonly types?: readonly string[] | undefined
  /** Create a read-only key, for zone transfers. */
  readonly isReadOnly?: boolean
  /** Keep the secret from all edges, so RFC 2136 needs a bridge. */
  readonly isLocal?: boolean
  /** Admits edges to the secrets of the domain: `all`, or addresses or keys separated by commas. */
  readonly edges?: string | undefined
  /** A TSIG key of another provider, in BIND's format, to use instead of a new secret. */
  readonly tsigFile?: string | undefined
  /** Output file, which must not exist. Defaults to `NAME.DOMAIN.key` in the working directory, with `_` for `/`. */
  readonly file?: string | undefined
}

export interface DescribedDnsKey {
  readonly name: string
  /** `*` stands for all names, and likewise for all types. */
  readonly names: readonly string[]
  readonly types: readonly string[]
  readonly isKnownToEdges: boolean
  /** Creator of the key. Listed, like `isValid`, only if the chain answers. */
  readonly madeBy?: string
  /** True as long as the key's creator may change the domain. */
  readonly isValid?: boolean
}

export interface NewDnsKey extends RecordChange {
  readonly key: DescribedDnsKey
  readonly file: string
  readonly tsig: { readonly name: string; readonly algorithm: string }
}

/** Makes a key, and writes its secret to a file. Faults: input/invalid, access/denied, net/unreachable. */
export async function createDnsKey(request: NewDnsKeyRequest): Promise<NewDnsKey> {
  const { name, onWarning = () => {} } = request
  if (!request.isReadOnly)
    for (const field of ['names', 'types'] as const) refuseEmpty(field, request[field], `all ${field}`)
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(name))
    throw new Fault(
      'input/invalid',
      `the name of a key may contain only a-z, 0-9 and "-": ${JSON.stringify(name)}`,
    )
  await using session = await openDomain(request)
  const { zone } = session
  await session.author()
  const scope = scopeOf(zone.log, request)
  const imported = request.tsigFile === undefined ? undefined : await readTsigFile(request.tsigFile)
  const edges = request.isLocal ? undefined : await admissionOf(session, request.edges, onWarning)
  const { grant, secret } = await newGrant(session, { name, ...scope }, edges, imported)
  const tsig = tsigIdentityOf(grant, session.domain)
  const begin = await zoneOpener(session)
  const file = request.file ?? `${name}.${session.domain.replaceAll('/', '_')}.key`
  await writeNewSecret(file, keyFileText(zone.log.id, tsig, secret)).catch(cause => {
    throw unwritten(file, cause)
  })
  const result = await changeZone(session, `add the key ${name}`, draft => {
    requireNew(draft.log, grant)
    begin(draft)
    admit(draft, edges)
    draft.extras.grant = grant
  }).catch(async error => {
    // After a timeout the edge may have stored the key, which is useless without its file.
    if (error.code !== 'net/unreachable') await rm(file, { force: true })
    throw error
  })
  return { ...result, key: describe(grant), file, tsig }
}

function scopeOf(
  { apex }: ChangeLog,
  { names = [], types = [], isReadOnly }: NewDnsKeyRequest,
): Pick<Grant, 'names' | 'types'> {
  if (isReadOnly && names.length + types.length > 0)
    throw new Fault('input/invalid', '--read-only allows no change, so it takes neither --name nor --type')
  const listed = (texts: readonly string[], read: (text: string) => string): string[] =>
    texts.length === 0
      ? ['*']
      : texts.flatMap(text => text.split(',')).map(text => (text === '*' ? text : read(text)))
  return isReadOnly
    ? { names: [], types: [] }
    : { names: listed(names, text => typedName(text, apex)), types: listed(types, typedType) }
}

function describe({ name, names, types, boxes }: Grant): DescribedDnsKey {
  return { name, names, types, isKnownToEdges: boxes.length > 0 }
}

/** Lists the keys of a domain, without their secrets. Faults: input/invalid, net/unreachable. */
export async function listDnsKeys(
  request: DomainRequest,
): Promise<{ domain: string; keys: DescribedDnsKey[] }> {
  await using session = await openDomain(request)
  // A request with a key file also works without the chain.
  const makers = await makersOf(session).catch(withoutFault)
  const keys = session.zone.log.keys.map((key, i) => ({ ...describe(key), ...makers?.[i] }))
  return { domain: session.domain, keys }
}

/** Returns one entry for each key of the log. */
async function makersOf(session: DomainSession): Promise<{ madeBy: string; isValid: boolean }[]> {
  const claimed = await session.claim()
  const team = await teamOf(await session.chain(), claimed.claim.owner)
  const roster = team.rosterOf(claimed.claim.owner) ?? team.people
  const keys = dnsKeysOf(session.zone.log, team, claimed, Date.now())
  return keys.map(({ maker, isValid }) => ({ madeBy: nameOf(roster, maker), isValid }))
}

/** Revokes a key. `stoppedServers` lists servers whose zone transfers used it. Faults as `createDnsKey`. */
export async function revokeDnsKey(
  request: DnsKeyRequest,
): Promise<RecordChange & { stoppedServers: string[] }> {
  const { name } = request
  await using session = await openDomain(request)
  const { log } = session.zone
  const { id } = keyNamed(log, name)
  const result = await changeZone(session, `revoke the key ${name}`, draft => revokeKey(draft, name))
  return { ...result, stoppedServers: serversWith(log, id) }
}

/** Makes a key valid for as long as the signer may change the domain. Faults as `createDnsKey`. */
export async function adoptDnsKey(request: DnsKeyRequest): Promise<RecordChange> {
  const { name } = request
  await using session = await openDomain(request)
  const { address } = await session.wallet()
  return await changeZone(session, `adopt the key ${name}`, draft => adoptKey(draft, name, address))
}
