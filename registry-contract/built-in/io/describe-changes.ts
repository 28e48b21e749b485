// Says in plain words what a range of blocks of the built-in chain has changed.

import { printableText } from '../../../base/text/printable-text.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { Rpc } from '../../io/json-rpc.ts'
import { createReader } from '../../io/wallet/contract-reader.ts'
import { decodeEvent, type Log, type RegistryEvent } from '../../names/decode-events.ts'
import { sources } from '../../names/event-signatures.ts'
import { resultOf } from './edge-rpc.ts'
import type { LedgerCalls } from './ledger.ts'
import { Members } from './members.ts'

/** The logs of this many blocks fit one query. */
const rangeBlocks = 200

const quantity = (value: number): string => `0x${value.toString(16)}`

/** Returns one sentence for each kind of change to a name, domain, member or invitation. */
export async function describeChanges(
  ledger: Pick<LedgerCalls, 'query'>,
  addresses: Addresses,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<string[]> {
  const rpcAt = (height: number): Rpc => ({
    url: '',
    host: 'the built-in chain',
    request: (method, params) => ledger.query(method, params, height),
    call: async (method, params) => resultOf(await ledger.query(method, params, height), method),
    async close() {},
  })
  const events = async (first: number, last: number, topics: unknown[] = []): Promise<RegistryEvent[]> => {
    const filter = { fromBlock: quantity(first), toBlock: quantity(last), topics }
    return ((await rpcAt(to).call('eth_getLogs', [filter])) as Log[]).flatMap(log => {
      const source = sources.find(name => addresses.contracts[name].address.toLowerCase() === log.address)
      return (source && decodeEvent(source, log)) ?? []
    })
  }
  const counts = new Map<string, number>()
  const names = new Map<string, string>()
  // The first event of a name or a domain has its text.
  const nameOf = async (subject: string): Promise<string> => {
    for (let first = 0; !names.has(subject) && first <= to; first += 10 * rangeBlocks)
      for (const event of await events(first, first + 10 * rangeBlocks - 1, [null, subject])) {
        if (event.event === 'NameRegistered') names.set(subject, event.label)
        if (event.event === 'DomainClaimed') names.set(subject, event.name)
      }
    return printableText(names.get(subject) ?? subject)
  }
  for (let first = from; first <= to; first += rangeBlocks)
    for (const event of await events(first, first + rangeBlocks - 1)) {
      const what = eventTexts[event.event]
      const subject = 'node' in event ? event.node : 'domain' in event ? event.domain : undefined
      if (what === undefined || subject === undefined) continue
      const text = `${await nameOf(subject)} ${what}`
      counts.set(text, (counts.get(text) ?? 0) + 1)
    }
  const membersAt = (height: number): Members =>
    new Members(createReader({ rpc: rpcAt(height), chainId: addresses.chainId }), addresses)
  return [
    ...(await memberChanges(membersAt(from - 1), membersAt(to))),
    ...[...counts].map(([text, count]) => (count === 1 ? text : `${text} (${count} times)`)),
  ]
}

const eventTexts: Partial<Record<RegistryEvent['event'], string>> = {
  NameRegistered: 'was registered',
  ContenthashChanged: 'was published',
  ZonehashChanged: 'got another zone',
  NameTransferred: 'got another owner',
  ContentDelegateChanged: 'got another deploy key or delegate',
  ZoneDelegateChanged: 'got another delegate for its zone',
  DomainClaimed: 'was claimed',
  DomainReleased: 'was released',
}

async function memberChanges(before: Members, after: Members): Promise<string[]> {
  const listed = async (members: Members) => ({
    members: new Map(
      (await members.list()).map(({ account, role, name }) => [account, `the ${role} ${name}`]),
    ),
    invitations: new Map(
      (await members.invitations()).map(({ key }) => [key, `the invitation ${key.slice(2, 10)}`]),
    ),
  })
  const [old, now] = [await listed(before), await listed(after)]
  const onlyIn = (one: Map<string, string>, other: Map<string, string>, what: string): string[] =>
    [...one].flatMap(([key, text]) => (other.has(key) ? [] : `${text} ${what}`))
  return [
    ...onlyIn(now.members, old.members, 'joined'),
    ...onlyIn(old.members, now.members, 'was removed'),
    ...onlyIn(now.invitations, old.invitations, 'was made'),
    ...onlyIn(old.invitations, now.invitations, 'was revoked or used up'),
  ]
}
