// Lets the admitted edges sign the zone of a domain, and ends that (docs/design/dns.md).

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { isWithdrawn, wantedDs } from '../../resolver/changes/key-records.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { waitsForDs } from '../../resolver/dnssec/rollover.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { admissionOf, admit } from './admit-edges.ts'
import { askParent, type Parent } from './ask-parent.ts'
import { changeZone, type RecordChange } from './change-zone.ts'
import { type DomainRequest, type DomainSession, openDomain } from './domain-session.ts'
import { admissionHint } from './give-secrets.ts'
import { requireStillValid } from './guard-domain.ts'
import { parentForSigning } from './moving-parent.ts'
import { describeParentZone, keepOldDs, type ParentZone } from './parent-zone.ts'
import {
  type PreparedSigning,
  type Purpose,
  prepareSigning,
  requireSameKeys,
  type SigningChoices,
  type SigningRecords,
  signingRecords,
} from './prepare-signing.ts'
import { rolloverSteps } from './rollover-steps.ts'
import { servedKeys, zoneOpener } from './served-records.ts'
import { timeText } from './zone-keys.ts'

export interface SignDomainRequest extends DomainRequest, SigningChoices {
  /** Admits edges to the secrets of the domain: `all`, or addresses or keys separated by commas. */
  readonly edges?: string | undefined
  /** Only continue a rollover, and ask no registry for DNSSEC. */
  readonly advance?: boolean | undefined
}

export interface SignedDomain extends RecordChange {
  readonly records: SigningRecords
  /** After `newKey`, the old DS record must stay until this time, in seconds since the epoch. */
  readonly inheritedUntilS: number | undefined
  /** What the keys of a rollover wait for, as sentences. */
  readonly rollover: readonly string[]
  /** The sentences of `rollover`, and the records that others must publish. */
  readonly nextSteps: readonly string[]
  /** Set if the parent is at the edges too. */
  readonly parentZone?: ParentZone | undefined
}

/** Turns DNSSEC on, or continues a rollover. Makes keys on first use. Faults: input/invalid, dns/bogus, config/*. */
export async function signDomain(request: SignDomainRequest): Promise<SignedDomain> {
  await using session = await openDomain(request)
  const { advance, alone, roll, newKey, toTeam, fromTeam } = request
  const hasOtherTask = [request.with, advance, alone, roll, newKey, toTeam, fromTeam].some(Boolean)
  return await signZone(session, request, hasOtherTask ? 'maintain' : 'request')
}

type Choices = SigningChoices & Pick<SignDomainRequest, 'advance' | 'edges' | 'onWarning'>

export async function signZone(
  session: DomainSession,
  request: Choices,
  purpose: Purpose,
): Promise<SignedDomain> {
  const { onWarning = () => {} } = request
  const { zone } = session
  await session.author()
  if (zone.log.settings.primary && isPresigned(zone.log))
    throw new Fault('input/invalid', `the primary of ${session.domain} signs its zone`)
  const present = zone.log.settings.signing
  if (!present && (request.advance || request.roll || request.fromTeam))
    throw new Fault('input/invalid', `${session.domain} is not signed`, {
      hint: `Sign it first: inxt domain dns sign ${session.domain}`,
    })
  const edges = await admissionOf(session, request.edges, onWarning, true)
  if (edges === undefined)
    throw new Fault('input/invalid', 'no edge is admitted to sign', { hint: admissionHint })
  const begin = await zoneOpener(session)
  const parent = await parentForSigning(session, onWarning)
  const prepared = await prepareSigning(session, parent, edges, request, purpose)
  const { signing, commit, inheritedUntilS } = prepared
  if (request.newKey && `${signing.keys}` === `${present?.keys}`)
    onWarning(`The keys of ${session.domain} are not lost, so they stay. --roll replaces a key.`)
  const read = zone.log
  const result = await changeZone(session, 'sign', draft => {
    requireSameKeys(draft, read)
    begin(draft)
    admit(draft, edges)
    draft.extras.signing = signing
  })
  await commit()
  if (request.fromTeam && present?.team)
    onWarning(`The servers and their backups still know the keys of ${session.domain}. --roll replaces them.`)
  await keepOldDs(session, parent, onWarning)
  const parentZone = await describeParentZone(session)
  const records = signingRecords(session, parent, signing)
  const rollover = rolloverSteps(prepared.ring, records.isKeptByTeam)
  const nextSteps = [...rollover, ...stepsElsewhere(session.domain, prepared, records)]
  return { ...result, records, inheritedUntilS, rollover, nextSteps, ...(parentZone && { parentZone }) }
}

function stepsElsewhere(domain: string, prepared: PreparedSigning, records: SigningRecords): string[] {
  const { ring, signing, inheritedUntilS } = prepared
  const steps: string[] = []
  if (ring.keys.some(waitsForDs) || records.security === 'bogus')
    steps.push(...wantedDs(ring.zone, signing).map(ds => `The parent needs: ${domain}. IN DS ${ds}`))
  if (records.hasOtherProvider)
    steps.push(...records.dnskey.map(key => `The other provider must publish: ${domain}. IN DNSKEY ${key}`))
  if (inheritedUntilS !== undefined)
    steps.push(`From ${timeText(inheritedUntilS)} on, remove the old DS record, and sign again.`)
  return steps
}

/**
 * Turns DNSSEC off. Fault dns/bogus while the parent has a DS record for the zone. If the keys are at hand, the zone
 * then asks the parent to remove it.
 */
export async function unsignDomain(
  request: DomainRequest & Pick<SigningChoices, 'keys' | 'keyPassphrase' | 'withoutFolder'>,
): Promise<RecordChange> {
  await using session = await openDomain(request)
  return await unsignZone(session, request)
}

export async function unsignZone(session: DomainSession, request: Choices): Promise<RecordChange> {
  const { zone, domain } = session
  const parent = await askParent(zone.answering, zone.log.id)
  try {
    requireStillValid(domain, parent, { served: await servedKeys(session), entryKeys: [], zoneKeys: [] })
  } catch (error) {
    if (!isFault(error, 'dns/bogus')) throw error
    if (parent.isClear) throw stillSigned(domain, await withdraw(session, parent, request))
    if (!parent.wasNeverFound) throw error
    request.onWarning?.(
      `The edges have never reached the parent of ${domain}. If it has a DS record, validating resolvers now ` +
        `reject the domain, until you sign it again: run \`inxt domain dns sign ${domain}\`.`,
    )
  }
  await requireDsExpired(session)
  return await changeZone(session, 'unsign', draft => {
    const { signing } = draft.log.settings
    if (signing) Object.assign(draft.extras, { signing: null, unusedKeys: signing.team })
  })
}

/** `obstacle` says why the zone cannot ask its parent to remove the DS record. */
function stillSigned(domain: string, obstacle: string | undefined): Fault {
  const what = `${domain} stays signed, because its parent has a DS record for it`
  const repeat = 'Try again when the record has left the caches.'
  if (obstacle !== undefined)
    return new Fault('dns/bogus', what, {
      meaning: `Nothing was changed. The zone cannot ask the parent to remove the record: ${obstacle}.`,
      hint: `Remove the record at the registrar. ${repeat}`,
    })
  return new Fault('dns/bogus', what, {
    meaning: 'The CDS records of the zone now ask the parent to remove that record.',
    hint:
      'A parent at the same edges does so at once, and some registries within days. Otherwise remove it at the ' +
      `registrar. ${repeat} \`inxt domain dns sign ${domain}\` takes the request back.`,
  })
}

/** Publishes the delete form of CDS and CDNSKEY (RFC 8078 §4). Returns why that is not possible, or undefined. */
async function withdraw(
  session: DomainSession,
  parent: Parent,
  choices: SigningChoices,
): Promise<string | undefined> {
  const { log } = session.zone
  const { signing, edges, admitted } = log.settings
  if (!signing || edges === undefined || !log.hasZone || isPresigned(log)) return 'the edges do not sign it'
  if (isWithdrawn(signing)) return undefined
  let prepared: PreparedSigning
  try {
    prepared = await prepareSigning(session, parent, { edges, admitted }, choices, 'withdraw')
  } catch (error) {
    if (!isFault(error)) throw error
    return error.message
  }
  if (!prepared.signing.forParent?.signatures.length)
    return 'it still publishes the keys of another provider or of a lost key folder'
  await changeZone(session, 'ask the parent to remove the DS record', draft => {
    requireSameKeys(draft, log)
    draft.extras.signing = prepared.signing
  })
  await prepared.commit()
  return undefined
}

/** The serial of a parent with secondaries follows its generated records only with the next hour. */
const secondaryLagS = 3600

/** A parent at the same edges drops the DS record at once, while resolvers and secondaries still have it. */
async function requireDsExpired(session: DomainSession): Promise<void> {
  const { signing } = session.zone.log.settings
  if (!signing || !isWithdrawn(signing)) return
  const dueAtS = signing.forParent!.fromS + secondaryLagS + signing.ttlS
  if (Date.now() / 1000 >= dueAtS || !(await hasParentAtEdges(session))) return
  throw new Fault('dns/bogus', `resolvers may still have the DS record of ${session.domain}`, {
    hint: `Try again from ${timeText(60 * Math.ceil(dueAtS / 60))} on.`,
  })
}

async function hasParentAtEdges({ domain, zone }: DomainSession): Promise<boolean> {
  for (let above = domain; above.includes('.');) {
    above = above.slice(above.indexOf('.') + 1)
    const params = { domain: above }
    const answer = await callEdge(zone.answering[0]!, domainApi.delegation, { params }).catch(withoutFault)
    if (answer?.servedFor) return true
  }
  return false
}
