// Zone transfers (RFC 5936) between the edges and name servers of the owner.

import { Fault } from '../../base/fault.ts'
import { parseListenAddress } from '../../base/io/listen-address.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import type { Grant } from '../../resolver/changes/change.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import {
  impliedNames,
  removalsBeforeTransfer,
  removeImpliedRecords,
} from '../../resolver/changes/implied-records.ts'
import { withoutImpliedLines } from '../../resolver/changes/overrides.ts'
import { isMadeByEdges, type RecordSet, setsOfRecords } from '../../resolver/changes/record-sets.ts'
import { requestTransfer } from '../../resolver/transfer/io/request-transfer.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { admissionOf, admit } from './admit-edges.ts'
import { askParent } from './ask-parent.ts'
import { changeZone, type RecordChange } from './change-zone.ts'
import { type DomainRequest, type DomainSession, openDomain, readTsigFile } from './domain-session.ts'
import { admissionHint } from './give-secrets.ts'
import { keyOctets, keysIn, requireStillValid } from './guard-domain.ts'
import { requireAcceptedKeys } from './known-keys.ts'
import { newGrant, requireNew } from './new-grant.ts'
import { recordsOf, servedKeys } from './served-records.ts'
import { requireMailInLog } from './zone-mail.ts'

export interface NameServerRequest extends DomainRequest {
  /** An IP address, with a port unless that is 53. */
  readonly server: string
}

export interface PrimaryRequest extends NameServerRequest {
  /** The file of a key that may change all records, or of a key that the primary's operator made. */
  readonly tsigFile: string
  /** Allow the primary's zone to omit MX records that the domain has now. */
  readonly dropMx?: boolean
}

export interface TransferServer {
  readonly role: 'primary' | 'secondary'
  readonly address: string
  readonly port: number
  /** The name of the key, or null if it is revoked. */
  readonly key: string | null
}

/** Lets a name server copy the zone with a key of the domain. Faults: input/invalid, access/denied. */
export async function addSecondary(
  request: NameServerRequest & { readonly keyName: string },
): Promise<RecordChange> {
  const server = parseListenAddress('the secondary', request.server, 53)
  await using session = await openDomain(request)
  return await changeZone(session, `add the secondary ${server.address}`, ({ log, extras }) => {
    const { id } = requireShared(
      log,
      log.keys.find(({ name }) => name === request.keyName),
      request.keyName,
    )
    const others = (log.settings.secondaries ?? []).filter(({ address }) => address !== server.address)
    extras.secondaries = [...others, { ...server, key: id }]
  })
}

/** Removes a name server from the secondaries. Its key stays valid. Faults: input/invalid, access/denied. */
export async function removeSecondary(request: NameServerRequest): Promise<RecordChange> {
  const { address } = parseListenAddress('the secondary', request.server, 53)
  await using session = await openDomain(request)
  return await changeZone(session, `remove the secondary ${address}`, ({ log, extras }) => {
    const { secondaries = [] } = log.settings
    extras.secondaries = secondaries.filter(server => server.address !== address)
    if (extras.secondaries.length === secondaries.length)
      throw new Fault('input/invalid', `${address} is not a secondary of ${session.domain}`)
  })
}

/** Lists the primary and the secondaries of a domain. Faults: input/invalid, net/unreachable. */
export async function listTransfers(
  request: DomainRequest,
): Promise<{ domain: string; servers: TransferServer[] }> {
  await using session = await openDomain(request)
  const { keys, settings } = session.zone.log
  const roles = [
    ['primary', settings.primary] as const,
    ...(settings.secondaries ?? []).map(one => ['secondary', one] as const),
  ]
  const servers = roles.flatMap(([role, server]) =>
    server
      ? {
          role,
          address: server.address,
          port: server.port,
          key: keys.find(({ id }) => id === server.key)?.name ?? null,
        }
      : [],
  )
  return { domain: session.domain, servers }
}

function requireShared({ id }: ChangeLog, grant: Grant | undefined, name: string): Grant {
  if (grant === undefined)
    throw new Fault('input/invalid', `${name} is not a key of ${id.domain}`, {
      hint: `Create one with: inxt key dns add ${id.domain} NAME`,
    })
  if (grant.boxes.length > 0) return grant
  throw new Fault('input/invalid', `no edge knows the secret of the key ${grant.name}`, {
    hint: `Create another key. ${admissionHint}`,
  })
}

/**
 * Lets the edges copy the zone from a name server. This machine makes and checks the first transfer, so that the edges
 * never have an empty zone. Faults: input/invalid, dns/drops-mail, dns/bogus, net/unreachable.
 */
export async function setPrimary(request: PrimaryRequest): Promise<RecordChange> {
  const server = parseListenAddress('the primary', request.server, 53)
  await using session = await openDomain(request)
  await session.author()
  const { zone } = session
  const { apex } = zone.log
  const key = await readTsigFile(request.tsigFile)
  const { by } = keyAuthor(key.secret)
  const known = zone.log.keys.find(({ id }) => id === by)
  const added =
    known === undefined ? await importKey(session, key, request.tsigFile, request.onWarning) : undefined
  const { names, types, name } = requireShared(zone.log, known ?? added?.grant, request.tsigFile)
  if (!names.includes('*') || !types.includes('*'))
    throw new Fault('input/invalid', `the key ${name} may not change all records, as a transfer does`)
  const sets = setsOfRecords(await requestTransfer(server, { apex, key }), apex)
  const parent = await requireValidWith(session, sets)
  if (!request.dropMx) await requireMailInLog(session, await recordsOf(session), parent, sets)
  const change = await changeZone(session, `follow the primary ${server.address}`, draft => {
    if (added !== undefined) {
      requireNew(draft.log, added.grant)
      admit(draft, added.edges)
      draft.extras.grant = added.grant
    }
    draft.extras.primary = { ...server, key: by }
    if (draft.log.settings.published) draft.extras.published = null
    runToEnd(draft.transfer(sets))
  })
  return { ...change, difference: withoutImpliedLines(change.difference) }
}

async function importKey(
  session: DomainSession,
  key: TsigKey,
  file: string,
  onWarning = (_text: string): void => {},
) {
  const edges = await admissionOf(session, undefined, onWarning, true)
  if (edges === undefined)
    throw new Fault('input/invalid', `${session.domain} admits no edges to the secret in ${file}`, {
      hint: `Import the key first: inxt key dns add ${session.domain} primary --tsig-file ${file} --edges LIST`,
    })
  const rights = { name: `primary-${keyAuthor(key.secret).by.slice(0, 6)}`, names: ['*'], types: ['*'] }
  return { edges, grant: (await newGrant(session, rights, edges, key)).grant }
}

/** Stops copying from the primary, and keeps its records. Faults: input/invalid, dns/bogus. */
export async function removePrimary(request: DomainRequest): Promise<RecordChange> {
  await using session = await openDomain(request)
  await session.author()
  if (!session.zone.log.settings.primary) throw new Fault('input/invalid', `${session.domain} has no primary`)
  await requireValidWith(session, [])
  const { claim } = await session.claim()
  const change = await changeZone(session, 'follow no primary', draft => {
    draft.extras.primary = null
    draft.replaceAll(draft.recordSets().filter(set => !isMadeByEdges(set)))
    removeImpliedRecords(draft, claim.site === noSite ? impliedNames : removalsBeforeTransfer(draft.log))
  })
  return { ...change, difference: withoutImpliedLines(change.difference) }
}

/** A zone with `sets` is signed by the keys in them, or else by the edges if the owner has set that up. */
async function requireValidWith(session: DomainSession, sets: readonly RecordSet[]) {
  const { zone, domain } = session
  const { signing } = zone.log.settings
  const entryKeys = keysIn(sets) ?? keyOctets(signing?.keys ?? [])
  const parent = await askParent(zone.answering, zone.log.id)
  const served = await servedKeys(session)
  requireStillValid(domain, parent, { served, entryKeys, zoneKeys: entryKeys })
  requireAcceptedKeys(zone.log.apex, parent, { served, entryKeys })
  return parent
}
