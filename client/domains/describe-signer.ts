// Says who keeps the DNSSEC keys of a domain, until when they are valid, and how to go on without a member's machine.

import { withoutFault } from '../../base/fault.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { isRevokedDevice, nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { isKeptByTeam } from '../../resolver/changes/kept-keys.ts'
import { isWithdrawn, keyRecords } from '../../resolver/changes/key-records.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import type { Network } from '../network/network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { dsTextsOf, entryKeyTextsOf } from './check-move.ts'
import { keyOctets } from './guard-domain.ts'
import { zoneOf } from './keep-records.ts'
import { teamOf } from './open-zone.ts'
import { rolloverSteps } from './rollover-steps.ts'
import { fileOnChain, servedRecords } from './served-records.ts'
import { ringIn } from './team-keys.ts'
import { nowInS, timeText } from './zone-keys.ts'

export interface Signer {
  readonly facts: {
    readonly by: 'edges' | 'file'
    readonly account?: string | undefined
    /** Whether the holder of the key-signing key was removed, or is a key that is no longer valid. */
    readonly hasLeft?: boolean
    readonly isKeptByTeam?: boolean
    /** Present while the zone asks its parent to remove the DS record. */
    readonly isWithdrawn?: true
    readonly endsAtS: number
    readonly ds?: readonly string[]
    /** Tag of the newer key-signing key, while the team replaces one. */
    readonly newKeyTag?: number | undefined
    readonly parentDnskey?: readonly string[]
  }
  /** Explanation and advice, as sentences. */
  readonly lines: readonly string[]
}

const withdrawalText =
  'The zone asks its parent to remove the DS record. Then turn DNSSEC off again, or sign the zone to keep it.'

/** Returns undefined for an unsigned domain, one that its primary signs, and if the edges do not answer. */
export function signerOf(
  claimed: { readonly claim: ClaimEntry; readonly label: string | undefined },
  chain: OpenChain,
  network: Network,
): Promise<Signer | undefined> {
  const describe = async (): Promise<Signer | undefined> => {
    const zone = await zoneOf(claimed, chain, network)
    if (zone === undefined) return undefined
    const { log, answering } = zone
    const { domain, owner } = log.id
    if (!log.hasZone) {
      const { file } = await servedRecords(domain, log, answering, () =>
        fileOnChain(chain, answering, claimed.label),
      )
      return file?.endsAtS === undefined ? undefined : ofFile(domain, file.endsAtS)
    }
    if (!log.settings.signing || isPresigned(log)) return undefined
    const { signing } = log.settings
    const isOfTeam = isKeptByTeam(signing)
    const changes = log.changes.filter(change => change.signing)
    // Whoever prepares the replacement of lost keys does not have them.
    const last = changes.findLast(change => isOfTeam || !change.signing!.team) ?? changes.at(-1)!
    const account = log.accountOf(last, signerOfText)!
    const team = await teamOf(chain, owner)
    const { endsAtS } = lifetimeOf(spansOf(keyRecords(log)), nowInS())
    const keys = keyOctets(signing.keys)
    const ds = dsTextsOf(log.apex, keys)
    const parentDnskey = entryKeyTextsOf(log.apex, keys)
    const facts = {
      by: 'edges',
      account,
      endsAtS,
      ds,
      parentDnskey,
      isKeptByTeam: isOfTeam,
      ...(isWithdrawn(signing) && { isWithdrawn: true as const }),
    } as const
    const linesWith = (keeper: string): string[] => [
      `The edges sign the zone. Their key is valid until ${timeText(endsAtS)}.`,
      keeper,
      ...(facts.isWithdrawn ? [withdrawalText] : []),
      ...ds.map(text => `Its DS record is ${text}`),
      ...parentDnskey.map(text => `Its DNSKEY record is ${text}`),
    ]
    if (isOfTeam) {
      const ring = ringIn(signing.team!)
      const lines = [...linesWith('The team keeps the key-signing key.'), ...rolloverSteps(ring, true)]
      const newKeyTag = ring.keys.findLast(({ role }) => role !== 'zsk')?.tag
      return { facts: { ...facts, hasLeft: false, ...(ds.length > 1 && { newKeyTag }) }, lines }
    }
    const roster = team.rosterOf(owner) ?? team.people
    const member = roster?.member(account)
    const key = roster?.key(account)
    const hasLeft =
      member?.isRemoved ?? (key ? stateOf(key, Date.now()) !== 'valid' : team.isRemoved(account))
    const holder = `The key-signing key is on the machine of ${nameOf(roster, account)}`
    const end =
      key || isRevokedDevice(roster, account) ? 'which is no longer valid' : 'who is no longer a member'
    const command = `inxt domain dns sign ${domain} --new-key`
    const lines = [
      ...linesWith(hasLeft ? `${holder}, ${end}.` : `${holder}.`),
      ...(hasLeft
        ? [
            'With that DS record at the registrar, resolvers trust whatever this key signs, so do not add it.',
            `Replace the key first: ${command}`,
          ]
        : [`To replace the key from another machine: ${command}`]),
    ]
    return { facts: { ...facts, hasLeft }, lines }
  }
  return describe().catch(withoutFault)
}

function ofFile(domain: string, endsAtS: number): Signer {
  const lines = [
    `The signatures of the zone file expire at ${timeText(endsAtS)}. Only the machine with its keys can renew them.`,
    `To let the edges sign, run there: inxt domain dns export ${domain} >zone && inxt domain import ${domain} zone`,
    'Without that machine, remove the DS record at the registrar, wait a day, and import with --new-key.',
  ]
  return { facts: { by: 'file', endsAtS }, lines }
}
