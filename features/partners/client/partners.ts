// Invites, adds, lists and removes the partners of a private network, and takes newer copies back after a restore.

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { poll } from '../../../base/io/poll.ts'
import { changeZone, tryChange } from '../../../client/domains/change-zone.ts'
import { openDomain } from '../../../client/domains/domain-session.ts'
import type { Edit } from '../../../client/domains/remote-zone.ts'
import { edgesInRegistry, listClaims } from '../../../client/edges/registry-from-edges.ts'
import { formatOf, receiverUrl } from '../../../client/notifications/notifications.ts'
import { type SignedRequest, withWallet } from '../../../client/operations/signed-request.ts'
import { type Ask, partnersOf, withEdgesOf } from '../../../client/partners/ask-about-partners.ts'
import { switchVersion } from '../../../client/publish/promote-or-rollback.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { partnerInvitationPrefix } from '../../../registry-contract/built-in/invitation.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { isMadeByEdges, type RecordSet } from '../../../resolver/changes/record-sets.ts'
import { type Partner, type PartnerItem, partnerApi } from '../../../services/partners/api.ts'
import {
  allDomainsNotice,
  changeNotices,
  lostRulesWarning,
  newerCopyLines,
  partnerToRemove,
  partnerTrust,
  usualQuota,
} from './partner-terms.ts'
import { beginLogs } from './partner-zones.ts'

export interface PartnerState extends Partner {}

export interface InvitePartnerRequest extends SignedRequest {
  /** Space for the copies on each edge. The default is 5 GiB. */
  readonly diskBytes?: number | undefined
  /** Bytes that all edges send to the partner's visitors in a calendar month. The default is 100 GiB. */
  readonly trafficBytes?: number | undefined
}

export interface PartnerInvitation {
  readonly id: string
  /** Works once. Whoever has it can use the space. */
  readonly invitation: string
  /** In ms since the epoch. */
  readonly expiresAt: number
}

export interface PartnerRequest extends SignedRequest {
  /** Name or id of the partnership. */
  readonly partner: string
}

export interface PartnerQuotaRequest extends PartnerRequest {
  /** Space for the copies on each edge. */
  readonly diskBytes?: number | undefined
  /** Bytes that all edges send to the partner's visitors in a calendar month. */
  readonly trafficBytes?: number | undefined
}

export interface ChangedPartner extends PartnerState {
  /** The quota before this change. */
  readonly previousQuota: Partner['quota']
}

export interface AddPartnerRequest extends SignedRequest {
  /** An invitation. The name or id of a partner changes its domains or its webhook. */
  readonly partner: string
  /** Replaces the list of domains. A new partner gets all by default. */
  readonly domains?: readonly string[] | undefined
  /** Gives the partner all domains, including later ones, until `domains` is given. */
  readonly allDomains?: boolean | undefined
  /** URL that the partner notifies when all servers of this network are down. The partner can read it. */
  readonly webhook?: string | undefined
}

export interface RecoveryKeyRequest extends PartnerRequest {
  /** Makes a new key, whose first backup revokes the old one. `ask` must agree to give up newer backups. */
  readonly replace?: boolean | undefined
}

export interface RecoveryKey {
  readonly partner: string
  /** An identity of age. Whoever has it can fetch and read the backups, and act as the owner at the partner. */
  readonly recoveryKey: string
}

export interface TakeRequest extends PartnerRequest {
  /** Keeps the restored state, and overwrites the newer copies. */
  readonly discard?: boolean | undefined
}

export interface TakenCopy {
  readonly kind: 'zone' | 'site'
  readonly name: string
  /** Changed records, as lines of a zone file that begin with + or -. */
  readonly difference: readonly string[]
  /** Why the copy was not taken. It stays at the partner. */
  readonly error?: string
}

interface CopyRequest {
  readonly partner: string
  readonly item: PartnerItem
}

const firstCopiesMs = 45_000

/** Offers space to another team. Faults: input/invalid, access/denied, net/unreachable. */
export function invitePartner(request: InvitePartnerRequest): Promise<PartnerInvitation> {
  const { diskBytes = usualQuota.diskBytes, trafficBytes = usualQuota.trafficBytes } = request
  const body = { quota: { diskBytes, trafficBytes } }
  return withEdges(request, ask =>
    ask((edge, signed) => callEdge(edge, partnerApi.invite, { ...signed, body })),
  )
}

/** Starts a partnership, and waits for the first copies. `ask` must agree. Faults as `invitePartner`. */
export async function addPartner(request: AddPartnerRequest): Promise<PartnerState> {
  const url = request.webhook === undefined ? undefined : receiverUrl(request.webhook)
  const body = {
    partner: request.partner.trim(),
    domains: request.domains?.length ? request.domains.map(domain => requireDomain(domain)) : undefined,
    webhook: url === undefined ? undefined : { url, format: formatOf(url) },
    allDomains: request.allDomains,
    sharesRules: true,
  }
  const later = request.allDomains ? [allDomainsNotice] : []
  if (body.partner.startsWith(partnerInvitationPrefix))
    await requireConsent(request, [...partnerTrust, ...later], 'Trust this partner with your visitors?')
  else {
    const notices = changeNotices(await listPartners(request), body.partner, body.domains)
    await requireConsent(request, [...notices, ...later], 'Change what this partner gets?')
  }
  return await withEdges(request, async (ask, chain) => {
    const added = await ask((edge, signed) => callEdge(edge, partnerApi.add, { ...signed, body }))
    const zones = added.copies.filter(({ kind }) => kind === 'zone')
    const uncopied = zones.filter(({ state }) => state === 'behind').map(({ name }) => name)
    const network = { ...request.network, edges: await edgesInRegistry(chain) }
    const failures = await beginLogs(chain, network, uncopied)
    let last = added
    await poll({ withinMs: firstCopiesMs, pauseMs: 1000 }, async () => {
      const { partners } = await ask((edge, signed) => callEdge(edge, partnerApi.list, signed))
      last = partners.find(({ id, role }) => id === added.id && role === 'owner') ?? last
      const isCopying = last.state === 'behind' && last.copies.some(({ state }) => state === 'behind')
      return !isCopying || failures.length > 0
    })
    // Only the first answer names the domains that were left out.
    const leftOut = zones.filter(zone => !last.copies.some(({ name }) => name === zone.name))
    return {
      ...last,
      copies: [...last.copies, ...leftOut],
      registrar: [...new Set([...added.registrar, ...last.registrar])],
      problems: [...failures, ...last.problems],
    }
  })
}

/** Returns the partnerships of both directions. Faults as `invitePartner`. */
export async function listPartners(request: SignedRequest): Promise<readonly PartnerState[]> {
  try {
    return await withWallet(request, partnersOf)
  } catch (cause) {
    if (!isFault(cause, 'chain/unreachable')) throw cause
    throw new Fault(cause.code, cause.message, {
      cause,
      meaning:
        'Only your own edges know your partners. If all are down, the partners keep serving their copies.',
      hint: `${cause.hint} The team of a partner sees your state with \`inxt partner list\`.`,
    })
  }
}

/** Returns the key of the backups at a partner. The first call begins the daily backups. Faults as `invitePartner`. */
export function readRecoveryKey(request: RecoveryKeyRequest): Promise<RecoveryKey> {
  const body = { partner: request.partner, replace: request.replace }
  const read = (discard: boolean) =>
    withEdges(request, ask =>
      ask((edge, signed) =>
        callEdge(edge, partnerApi.recoveryKey, { ...signed, body: { ...body, discard } }),
      ),
    )
  return read(false).catch(async error => {
    if (!isFault(error, 'input/declined')) throw error
    await requireConsent(request, [error.message], 'Give up these backups permanently?')
    return await read(true)
  })
}

/** Changes the given parts of the quota of a team that has copies here. Faults as `invitePartner`. */
export function setPartnerQuota(request: PartnerQuotaRequest): Promise<ChangedPartner> {
  const { partner, diskBytes, trafficBytes } = request
  const body = { partner, quota: { diskBytes, trafficBytes } }
  return withEdges(request, async ask => {
    const { partners } = await ask((edge, signed) => callEdge(edge, partnerApi.list, signed))
    const changed = await ask((edge, signed) => callEdge(edge, partnerApi.setQuota, { ...signed, body }))
    const before = partners.find(({ id, role }) => id === changed.id && role === 'host')
    return { ...changed, previousQuota: before?.quota }
  })
}

/** Ends a partnership from either side, or revokes an invitation. `ask` must agree. Faults as `invitePartner`. */
export function removePartner(request: PartnerRequest): Promise<PartnerState> {
  const { partner } = request
  return withEdges(request, async ask => {
    const { partners } = await ask((edge, signed) => callEdge(edge, partnerApi.list, signed))
    const found = partnerToRemove(partners, partner)
    // Anything else is unknown, which the edge reports, or has been removed already.
    if (found?.state === 'invited') await requireConsent(request, [], `Revoke the invitation ${partner}?`)
    else if (found !== undefined) {
      const details = ['The partner deletes the copies and backups, and stops answering for the domains.']
      await requireConsent(request, details, `End the partnership ${partner}?`)
    }
    return await ask((edge, signed) => callEdge(edge, partnerApi.remove, { ...signed, body: { partner } }))
  })
}

/**
 * Publishes the sites and records that are newer at a partner than in this restored network. `ask` must agree. Faults
 * as `invitePartner`.
 */
export function takeFromPartner(request: TakeRequest): Promise<TakenCopy[]> {
  return withEdges(request, async (ask, chain) => {
    const { partners } = await ask((edge, signed) => callEdge(edge, partnerApi.list, signed))
    const found = partners.find(
      ({ id, name, role, state }) =>
        role === 'owner' && state !== 'ended' && [id, name].includes(request.partner),
    )
    if (found === undefined)
      throw new Fault('input/invalid', 'no such partner keeps copies for this network', {
        hint: 'Use a name or an id from `inxt partner list`.',
      })
    if (found.state === 'unreachable') throw new Fault('net/unreachable', found.problems.join('; '))
    const newer = found.copies.filter(({ state }) => state === 'newer')
    if (newer.length === 0) return []
    const details: string[] = []
    for (const copy of newer) {
      const item = { kind: copy.kind, name: copy.name }
      const isPreviewed = copy.kind === 'zone' && !request.discard
      // A zone that cannot be previewed fails again when it is taken, and the result has the error.
      const difference = isPreviewed
        ? await previewZone(request, ask, { partner: found.id, item }).catch(withoutFault)
        : []
      details.push(...newerCopyLines(copy, difference ?? []))
    }
    if (!request.discard) details.push(lostRulesWarning)
    const question = request.discard
      ? 'Overwrite these copies permanently?'
      : 'Replace the data of this network with these copies?'
    await requireConsent(request, details, question)
    const taken: TakenCopy[] = []
    // Records may name a site that the backup lacks, so sites come first.
    for (const { kind, name } of newer.toSorted((a, b) => a.kind.localeCompare(b.kind))) {
      const body = { partner: found.id, item: { kind, name } }
      try {
        if (kind === 'zone' && !request.discard) await requireClaim(chain, name, found.id)
        const difference = request.discard ? [] : await takeCopy(request, ask, body)
        await ask((edge, signed) => callEdge(edge, partnerApi.settle, { ...signed, body }))
        taken.push({ kind, name, difference })
      } catch (error) {
        if (!isFault(error)) throw error
        taken.push({
          kind,
          name,
          difference: [],
          error: `${error.message.replace(/\.$/, '')}. ${error.hint}`,
        })
      }
    }
    return taken
  })
}

async function requireClaim(chain: OpenChain, domain: string, partner: string): Promise<void> {
  if ((await listClaims(chain, domain)).length > 0) return
  throw new Fault('input/invalid', 'the backup lacks this domain and its DNSSEC keys', {
    hint:
      'If the registrar has a DS record, remove it and wait until its TTL has passed. ' +
      `Then run: inxt domain add ${domain} && inxt partner take ${partner}`,
  })
}

async function takeCopy(request: SignedRequest, ask: Ask, body: CopyRequest): Promise<readonly string[]> {
  const { kind, name } = body.item
  const content = await fetchNewer(ask, body)
  if (kind === 'site') {
    await switchVersion({ ...request, name, root: content }, { isReturn: true })
    return []
  }
  await using session = await openDomain({ ...request, domain: name })
  return (await changeZone(session, 'taken from a partner', replaceRecords(content))).difference
}

async function previewZone(request: SignedRequest, ask: Ask, body: CopyRequest): Promise<readonly string[]> {
  const content = await fetchNewer(ask, body)
  await using session = await openDomain({ ...request, domain: body.item.name })
  return (await tryChange(session, replaceRecords(content))).difference
}

async function fetchNewer(ask: Ask, body: CopyRequest): Promise<string> {
  for (;;) {
    const { content } = await ask((edge, signed) =>
      callEdge(edge, partnerApi.fetchNewer, { ...signed, body }),
    )
    if (content !== undefined) return content
  }
}

function replaceRecords(json: string): Edit {
  const sets: readonly RecordSet[] = JSON.parse(json)
  const isOwn = (set: RecordSet): boolean => !isMadeByEdges(set)
  return draft => {
    for (const set of draft.log.recordSets().filter(isOwn)) draft.replace({ ...set, entries: [] })
    for (const set of sets.filter(isOwn)) draft.replace(set)
  }
}

async function requireConsent(
  { ask }: SignedRequest,
  details: readonly string[],
  text: string,
): Promise<void> {
  if (!(await ask?.({ kind: 'consent', details, text })))
    throw new Fault('input/declined', 'Nothing was changed.')
}

function withEdges<T>(request: SignedRequest, use: (ask: Ask, chain: OpenChain) => Promise<T>): Promise<T> {
  return withWallet(request, (chain, wallet) => withEdgesOf(chain, wallet, use))
}
