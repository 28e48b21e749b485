// Lets the admitted edges sign the zone of a domain, and ends that (decision 34).

import { Fault } from '../../base/fault.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { admissionOf, admit } from './admit-edges.ts'
import { askParent } from './ask-parent.ts'
import { changeZone, type RecordChange } from './change-zone.ts'
import { type DomainRequest, openDomain } from './domain-session.ts'
import { admissionHint } from './give-secrets.ts'
import { requireStillValid } from './guard-domain.ts'
import {
  prepareSigning,
  type SigningChoices,
  type SigningRecords,
  signingRecords,
} from './prepare-signing.ts'
import { servedKeys, zoneOpener } from './served-records.ts'

export interface SignDomainRequest extends DomainRequest, SigningChoices {
  /** Admits edges to the secrets of the domain: `all`, or addresses separated by commas. */
  readonly edges?: string | undefined
}

export interface SignedDomain extends RecordChange {
  readonly records: SigningRecords
  /** After `newKey`, the old DS record must stay until this time, in seconds since the epoch. */
  readonly inheritedUntilS: number | undefined
}

/** Turns DNSSEC on, or continues a rollover. Makes keys on first use. Faults: input/invalid, dns/bogus, config/*. */
export async function signDomain(request: SignDomainRequest): Promise<SignedDomain> {
  const { onWarning = () => {} } = request
  await using session = await openDomain(request)
  const { zone } = session
  await session.author()
  if (zone.log.settings.primary && isPresigned(zone.log))
    throw new Fault('input/invalid', `the primary of ${session.domain} signs its zone`)
  const edges = await admissionOf(session, request.edges, onWarning)
  if (edges === undefined)
    throw new Fault('input/invalid', 'no edge is admitted to sign', { hint: admissionHint })
  const begin = await zoneOpener(session)
  const parent = await askParent(zone.answering, zone.log.id)
  const { signing, commit, inheritedUntilS } = await prepareSigning(session, parent, edges, request)
  const result = await changeZone(session, 'sign', draft => {
    begin(draft)
    admit(draft, edges)
    draft.extras.signing = signing
  })
  await commit()
  return { ...result, records: signingRecords(session, parent, signing), inheritedUntilS }
}

/** Turns DNSSEC off. Fault dns/bogus while the parent has a DS record for the zone. */
export async function unsignDomain(request: DomainRequest): Promise<RecordChange> {
  await using session = await openDomain(request)
  const { zone } = session
  const parent = await askParent(zone.answering, zone.log.id)
  requireStillValid(session.domain, parent, {
    served: await servedKeys(session),
    entryKeys: [],
    zoneKeys: [],
  })
  return await changeZone(session, 'unsign', draft => {
    if (draft.log.settings.signing) draft.extras.signing = null
  })
}
