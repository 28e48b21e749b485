// Turns the invitation of a host into a partnership of the owner.

import { Fault, isFault } from '../../../base/fault.ts'
import { isPublicName } from '../../../base/name-server-pair.ts'
import { type PartnerCopy, partnerApi, partnerLimits } from '../../../services/partners/api.ts'
import {
  deriveSeed,
  idOfInvitation,
  PartnerKey,
  parseInvitation,
} from '../../../services/partners/partner-key.ts'
import { askAny, callPartner, partnerEdgesOf } from '../../../services/partners/partner-wire.ts'
import type { Owned } from '../../../services/partners/partnerships.ts'
import { zoneFileReason } from './describe-feed.ts'
import type { FeedOptions } from './feed.ts'
import type { OwnContent } from './mirror-plan.ts'

/**
 * Returns the partnership, also if the invitation was accepted before. The caller stores it. Faults: input/invalid,
 * access/denied, net/unreachable.
 */
export async function acceptInvitation(
  { host, own, wire, partnerships }: FeedOptions,
  text: string,
  chosen: readonly string[] | undefined,
): Promise<Owned> {
  const invitation = parseInvitation(text)
  const { name, edges } = invitation
  const suffix = host.settings['edge.suffix']
  if (name === suffix) throw new Fault('input/invalid', 'this invitation is from your own network')
  const invitationKey = new PartnerKey(invitation.seed)
  const id = idOfInvitation(invitationKey)
  const known = partnerships.owned().find(owned => owned.id === id)
  if (known?.endedBy !== undefined)
    throw new Fault('input/invalid', 'the partnership of this invitation has ended', {
      hint: 'Ask for a new one.',
    })
  if (known !== undefined) return known
  const domains = chosen ?? defaultDomains(own)
  const { domainsMax } = partnerLimits
  if (domains.length === 0 || domains.length > domainsMax)
    throw new Fault('input/invalid', `a partner takes 1 to ${domainsMax} domains, not ${domains.length}`, {
      hint: 'Use `inxt domain add`, `inxt domain import` for a zone file, or --domain. The invitation is still valid.',
    })
  const seed = deriveSeed(host.peers.sign, `owner ${invitationKey.peer}`)
  const body = {
    name: suffix,
    key: new PartnerKey(seed).peer,
    edges: partnerEdgesOf(host.peers.registered()),
  }
  const call = { key: invitationKey, body }
  await askAny(edges, edge => callPartner(wire, edge, partnerApi.accept, call)).catch(cause => {
    if (!isFault(cause)) throw cause
    // The command puts the address of this edge before the message, so the message must name the partner.
    const { code, message, meaning, hint } = cause
    throw new Fault(code, `the request to the partner ${name} failed: ${message}`, { cause, meaning, hint })
  })
  return { type: 'owner', id, version: 0, name, seed, edges, domains }
}

/** A domain stays while the edges cannot build its zone. Internal names have no registrar that could use a partner. */
export function withLaterDomains(own: OwnContent, domains: readonly string[]): string[] {
  const kept = domains.filter(domain => own.zoneOf(domain) !== 'released')
  const all = new Set([...kept, ...defaultDomains(own).filter(isPublicName)])
  return [...all].slice(0, partnerLimits.domainsMax).sort()
}

function defaultDomains(own: OwnContent): string[] {
  const isCopyable = (zone: ReturnType<OwnContent['zoneOf']>) =>
    typeof zone !== 'string' || zone === 'generated'
  return own
    .domains()
    .filter(domain => isCopyable(own.zoneOf(domain)))
    .sort()
}

/** Returns the domains of the team that a partner does not get, each with the reason. */
export function leftOutDomains(own: OwnContent, { domains }: Owned): PartnerCopy[] {
  const reasons = new Map<unknown, string>([
    ['file', zoneFileReason],
    ['waiting', 'the edges do not serve it now: name it with --domain when they do'],
  ])
  const others = own.domains().filter(domain => !domains.includes(domain))
  return others.sort().map(name => {
    const reason =
      reasons.get(own.zoneOf(name)) ?? 'it is not in the list: use --all-domains, or name all with --domain'
    return { kind: 'zone', name, state: 'excluded', reason }
  })
}

/** Fault input/invalid. */
export function requireCopyable(own: OwnContent, domain: string): void {
  const zone = own.zoneOf(domain)
  if (zone === 'released')
    throw new Fault('input/invalid', `${domain} is not a domain of this team`, {
      hint: '`inxt domain list` shows the domains.',
    })
  if (zone === 'file')
    throw new Fault('input/invalid', `${domain} is served from a zone file, which a partner cannot copy`, {
      hint: `Import its records: inxt domain import ${domain} FILE`,
    })
}
