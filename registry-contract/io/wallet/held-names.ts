// The names that an account may publish under, and its domains, from events on the chain.

import type { Addresses } from '../../deployment/contract-addresses.ts'
import { decodeEvent } from '../../names/decode-events.ts'
import { domainOfSpelling } from '../../names/domain-spelling.ts'
import { holderOf } from '../../names/team.ts'
import type { Rpc } from '../json-rpc.ts'
import { type LabelledName, readNames } from '../read-names.ts'
import { readTeam } from '../read-team.ts'
import type { Reader } from './contract-reader.ts'
import { labelOn, logsFrom } from './domain-claim-transactions.ts'

/** Maximum concurrent label lookups. */
const together = 20

const topicOf = (account: string): string => `0x${account.slice(2).toLowerCase().padStart(64, '0')}`

/**
 * Names of which the account is owner or delegate now, also those whose term has ended, by label. The list is
 * complete: too many events are a Fault. Faults: `chain/unreachable`, `bytes/malformed`.
 */
export async function namesHeldBy(
  { rpc, reader, addresses }: { readonly rpc: Rpc; readonly reader: Reader; readonly addresses: Addresses },
  account: string,
): Promise<LabelledName[]> {
  const topic = topicOf(account)
  // Registrations and delegates have the account in the third topic, transfers have the receiver in the fourth.
  const logs = await Promise.all([
    logsFrom(rpc, addresses, 'NameRegistry', [null, null, topic]),
    logsFrom(rpc, addresses, 'NameRegistry', [null, null, null, topic]),
  ])
  const labels = new Map<string, string | undefined>()
  for (const log of logs.flat()) {
    const event = decodeEvent('NameRegistry', log)
    if (event === undefined || !('node' in event)) continue
    labels.set(event.node, event.event === 'NameRegistered' ? event.label : labels.get(event.node))
  }
  const waiting = [...labels]
  const found: (string | undefined)[] = []
  while (waiting.length > 0) {
    const next = waiting.splice(0, together).map(([node, known]) => known ?? labelOn(rpc, addresses, node))
    found.push(...(await Promise.all(next)))
  }
  const known = found.filter(label => label !== undefined).sort((a, b) => a.localeCompare(b))
  const names = await readNames({ rpc, reader, addresses }, known)
  return names.filter(({ owner, delegate }) => [owner, delegate].includes(account.toLowerCase()))
}

/** Domains that the account has claimed at some time, or holds by inheritance. Faults as above. */
export async function domainsClaimedBy(rpc: Rpc, addresses: Addresses, account: string): Promise<string[]> {
  const logs = await logsFrom(rpc, addresses, 'DomainClaims', [null, null, topicOf(account)])
  const names = logs.flatMap(log => {
    const event = decodeEvent('DomainClaims', log)
    return event?.event === 'DomainClaimed' ? [domainOfSpelling(event.name)] : []
  })
  const held = (await readTeam(rpc, addresses))?.claims().filter(claim => holderOf(claim) === account) ?? []
  return [...new Set([...names, ...held.map(({ name }) => name)])].sort()
}
