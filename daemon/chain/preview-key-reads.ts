// The part of the built-in chain that a key for previews reads: no members, other keys or history of the team.
//
// Such a key runs in the builds of pull requests. Its commands still check its own rights, and who signed the versions
// of its sites, so it gets the events about those accounts without their names.

import * as v from 'valibot'
import type { RpcRequest } from '../../registry-contract/built-in/signatures.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { latestLogsMethod } from '../../registry-contract/io/read-names.ts'
import { Team, type TeamEvent } from '../../registry-contract/names/team.ts'

/** Whether the answer says nothing about members. Blocks and the events of the team are filtered instead. */
export function isWithoutMembers({ method, params: [first] }: RpcRequest, { builtIn }: Addresses): boolean {
  const other = v.pipe(v.string(), v.toLowerCase(), v.notValue(builtIn!.members.toLowerCase()))
  switch (method) {
    case 'eth_getLogs':
      return v.is(v.object({ address: v.union([other, v.pipe(v.array(other), v.nonEmpty())]) }), first)
    case 'eth_call':
    case 'eth_estimateGas':
      return v.is(v.object({ to: other }), first)
    case 'eth_getProof':
    case latestLogsMethod:
      return v.is(other, first)
    default:
      // The key learns only the hashes of transactions about names, domains and edges.
      return [
        'eth_gasPrice',
        'eth_maxPriorityFeePerGas',
        'eth_getBalance',
        'eth_getTransactionCount',
        'eth_getTransactionByHash',
      ].includes(method)
  }
}

/** `signersOf` returns the accounts that signed those notes of a site's versions which a key may see. */
export function eventsForKeys(
  events: readonly TeamEvent[],
  keys: readonly string[],
  signersOf: (key: string, label: string) => readonly string[],
): TeamEvent[] {
  const team = new Team(events)
  const roster = team.people
  const sites = new Set<string | undefined>()
  const accounts = new Set(keys)
  for (const key of keys) {
    const named = roster.key(key)?.sites ?? []
    for (const label of named === 'all' ? team.labels() : named) {
      sites.add(team.nodeOf(label))
      for (const signer of signersOf(key, label)) accounts.add(signer)
    }
  }
  for (const { account, sponsor } of [...roster.keys(), ...roster.deployKeys()])
    if (accounts.has(account)) accounts.add(sponsor)
  for (const { account, member } of roster.devices.all()) if (accounts.has(account)) accounts.add(member)
  const links = new Set(
    events.flatMap(event =>
      event.kind === 'changed' && event.change.kind === 'deviceAdded' && accounts.has(event.change.account)
        ? event.change.key
        : [],
    ),
  )
  const invitations = new Set(
    events.flatMap(event => (event.kind === 'joined' && accounts.has(event.account) ? event.invitation : [])),
  )

  function shown(event: TeamEvent): TeamEvent | undefined {
    if (event.kind === 'joined') return accounts.has(event.account) ? { ...event, name: '' } : undefined
    if (event.kind === 'removed') return accounts.has(event.account) ? event : undefined
    if (event.kind === 'opened') return invitations.has(event.key) ? event : undefined
    if (event.kind === 'delegated') return accounts.has(event.account) ? event : undefined
    if (event.kind === 'released') return event
    if (event.kind !== 'changed') return sites.has(event.site) ? event : undefined
    const { change } = event
    if (change.kind === 'keysRequired') return event
    if (change.kind === 'domainsAdded' || change.kind === 'domainsRemoved') return undefined
    if (change.kind === 'invited') return invitations.has(change.key) ? event : undefined
    if (change.kind === 'deviceLinkCreated') return links.has(change.key) ? event : undefined
    if (change.kind === 'deviceAdded')
      return links.has(change.key) ? { ...event, change: { ...change, name: '' } } : undefined
    if (change.kind !== 'founded') return accounts.has(change.account) ? event : undefined
    const administrators = change.administrators.filter(account => accounts.has(account))
    return { ...event, change: { ...change, administrators } }
  }
  return events.flatMap(event => shown(event) ?? [])
}
