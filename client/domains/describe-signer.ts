// Says on whose machine the DNSSEC of a domain depends, until when, and how to go on without that machine.

import { withoutFault } from '../../base/fault.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { isRevokedDevice, nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { keyRecords } from '../../resolver/changes/key-records.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { lifetimeOf, spansOf } from '../../resolver/dnssec/validate-zone.ts'
import type { Network } from '../network-profile.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { dsTextsOf, entryKeyTextsOf } from './check-move.ts'
import { keyOctets } from './guard-domain.ts'
import { zoneOf } from './keep-records.ts'
import { teamOf } from './open-zone.ts'
import { fileOnChain, servedRecords } from './served-records.ts'
import { nowInS, timeText } from './zone-keys.ts'

export interface Signer {
  readonly facts: {
    readonly by: 'edges' | 'file'
    readonly account?: string | undefined
    /** Whether the holder of the key-signing key was removed, or is a key that is no longer valid. */
    readonly hasLeft?: boolean
    readonly endsAtS: number
    readonly ds?: readonly string[]
    readonly parentDnskey?: readonly string[]
  }
  /** Explanation and advice, as sentences. */
  readonly lines: readonly string[]
}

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
    const account = log.accountOf(log.changes.findLast(({ signing }) => signing)!, signerOfText)!
    const team = await teamOf(chain, owner)
    const { endsAtS } = lifetimeOf(spansOf(keyRecords(log)), nowInS())
    const keys = keyOctets(log.settings.signing.keys)
    const ds = dsTextsOf(log.apex, keys)
    const parentDnskey = entryKeyTextsOf(log.apex, keys)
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
      `The edges sign the zone. Their key is valid until ${timeText(endsAtS)}.`,
      hasLeft ? `${holder}, ${end}.` : `${holder}.`,
      ...ds.map(text => `Its DS record is ${text}`),
      ...parentDnskey.map(text => `Its DNSKEY record is ${text}`),
      ...(hasLeft
        ? [
            'With that DS record at the registrar, resolvers trust whatever this key signs, so do not add it.',
            `Replace the key first: ${command}`,
          ]
        : [`To replace the key from another machine: ${command}`]),
    ]
    return { facts: { by: 'edges', account, hasLeft, endsAtS, ds, parentDnskey }, lines }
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
