// Turns the edges that the owner of a domain names, and the addresses in signed lists, into keys of the registry.

import { isPeerKey } from '../../base/edge-list.ts'
import { Fault, unlessFault } from '../../base/fault.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { admittedList } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keyOfPeer, RegisteredKeys, unprovenText } from '../edges/registered-keys.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { Admitted } from './give-secrets.ts'

/** What a log says about its admitted edges. */
export interface StoredList {
  /** The addresses that the edges had when the list was stored. */
  readonly addresses: readonly string[]
  /** Keys, and the addresses that count as such. */
  readonly items: readonly string[]
  /** The keys that got a secret together with the list, which had to answer at its addresses. */
  readonly recipients: readonly string[]
}

const noList: StoredList = { addresses: [], items: [], recipients: [] }

export function storedListOf({ settings, setters }: ChangeLog): StoredList {
  if (typeof settings.edges !== 'object') return noList
  const { signing, grant } = setters.find(({ edges }) => edges === settings.edges) ?? {}
  // Inherited secrets come last, and were sealed for the edges of an earlier list.
  const boxes = (grant ?? signing?.secrets[0])?.boxes ?? []
  const recipients = new Set(boxes.flatMap(({ peer }) => unlessFault(() => keyOfPeer(peer)) ?? []))
  return { addresses: settings.edges, items: admittedList(settings)!, recipients: [...recipients] }
}

/** Without `typed`, the stored edges stay admitted. Faults: input/invalid, chain/*. */
export async function chooseAdmitted(
  chain: OpenChain,
  typed: readonly string[] | undefined,
  stored = noList,
  onWarning: (text: string) => void = () => {},
): Promise<Admitted> {
  const named = typed ?? stored.addresses
  if (!isPrivateNetwork(chain.addresses)) {
    const registry = await RegisteredKeys.read(
      chain,
      named.filter(item => !isPeerKey(item)),
    )
    return admittedAmong(registry, typed, stored, onWarning)
  }
  if (!named.some(isPeerKey)) return { edges: named }
  throw new Fault('input/invalid', '--edges: a private network admits edges by their IPv4 addresses')
}

/** Fault input/invalid. */
export function admittedAmong(
  registry: RegisteredKeys,
  typed: readonly string[] | undefined,
  stored: StoredList,
  onWarning: (text: string) => void,
): Admitted {
  const known = [...new Set([...stored.items.filter(isPeerKey), ...stored.recipients])]
  // An address is still open only if its edge was never known. After a known edge has gone, nobody can tell which.
  const open = stored.items.filter(item => !isPeerKey(item))
  const hasGone = stored.recipients.some(
    key => !stored.items.includes(key) && !open.includes(registry.addressOf(key) ?? ''),
  )
  const isOpen = (address: string): boolean => open.includes(address) && !hasGone
  const itemAt = (address: string): string =>
    registry.keyAt(address) ?? known.find(key => registry.addressOf(key) === address) ?? address
  const isTakenOver = (address: string): boolean =>
    stored.addresses.includes(address) && !isOpen(address) && !known.includes(itemAt(address))
  const isRegistered = (item: string): boolean =>
    registry.edges.some(({ peerKey, addresses }) => peerKey === item || addresses[0] === item)
  const takenText = (address: string): string => {
    const key = registry.keyAt(address)
    return `the edge at ${key ? registry.describe(key) : address} is not known to be the one that you admitted`
  }
  const hint = 'To admit it, name it by its key in --edges.'

  for (const item of typed ?? []) {
    if (!isRegistered(item) && !known.includes(item))
      throw new Fault('input/invalid', `no edge is registered ${isPeerKey(item) ? 'with' : 'at'} ${item}`, {
        hint: '`inxt status` lists the edges.',
      })
    if (isTakenOver(item)) throw new Fault('input/invalid', takenText(item), { hint })
  }
  const items = typed?.map(item => (isPeerKey(item) ? item : itemAt(item))) ?? [
    ...known,
    ...open.filter(address => isOpen(address) && isRegistered(address)).map(itemAt),
  ]
  const admitted = [...new Set(items)].sort()
  const added = admitted.filter(item => isPeerKey(item) && !stored.items.includes(item))
  if (added.length > 0)
    onWarning(
      `Now admitted by key, also after a move: ${added.map(key => registry.describe(key)).join(', ')}.`,
    )
  if (typed === undefined)
    for (const address of open.filter(one => isRegistered(one) && isTakenOver(one)))
      onWarning(
        `Not admitted any more: ${takenText(address)}. It may know the keys of the domain, so replace them.`,
      )
  for (const address of admitted.filter(item => !isPeerKey(item)))
    onWarning(`${unprovenText(address)} Repeat the command when the edge answers.`)
  const addresses = admitted.flatMap(item => (isPeerKey(item) ? (registry.addressOf(item) ?? []) : item))
  return { edges: [...new Set(addresses)].sort(), admitted }
}
