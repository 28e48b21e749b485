// `inxt name show`: shows the record of a name on chain, its history, and the result of its storage proof.
//
// The record and the proof are read at the same block, whose hash a majority of the endpoints confirms. `failed`
// means that an endpoint's answer differs from its own proof.

import { Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { neverExpires } from '../../../base/text/name-expiry.ts'
import { dayText } from '../../../client/names/change-name.ts'
import { cidOf, followsText } from '../../../client/publish/point-name.ts'
import { changeBlocksOf } from '../../../client/registry-from-edges.ts'
import { readRights, type SiteRights } from '../../../client/rights.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { type NameChange, nameHistory } from '../../../registry-contract/io/name-history.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { proveByAny } from '../../../registry-contract/io/request-proof.ts'
import { zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { childNode } from '../../../registry-contract/names/label.ts'
import { type NormalizedLabel, normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import type { NameRecord } from '../../../registry-contract/proofs/storage-layout.ts'
import { createQuorumHeaders } from '../../../registry-contract/sync/header-sources.ts'
import { reservedLabels } from '../../../resolver/zone/suffix-zone.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, type Terminal } from '../../terminal.ts'

type Proof = 'verified' | 'failed' | 'unavailable'

interface Proven {
  readonly record: NameRecord
  readonly proof: Proof
  /** It says why the proof failed or is not available. */
  readonly why: string
  readonly block: number | undefined
}

/** Maximum number of printed changes. */
const changesShown = 20

export async function nameShow(typed: string, options: AccountOptions & { json: boolean }): Promise<void> {
  const name = await normalizeLabel(typed)
  await using chain = await openChainFor(options)
  const shown = await prove(chain, name.label)
  const { owner, expiresAt, sequence, contenthash, zonehash } = shown.record
  if (options.json) {
    const isHeld = owner !== zeroAddress
    const facts = {
      name: name.label,
      owner: isHeld ? owner : null,
      expiresAt,
      sequence,
      contenthash,
      content: cidOf(contenthash) ?? null,
      zonehash,
      zone: cidOf(zonehash) ?? null,
    }
    printJson({ ...facts, proof: shown.proof })
    return
  }
  const node = childNode(chain.addresses.suffixNode, name.label)
  const { rpc, addresses } = chain
  const blocksOf = (fault: Fault) => changeBlocksOf(chain, name.label, fault)
  let unread: Fault | undefined
  const changes = await nameHistory(rpc, addresses, node, changesShown, blocksOf).catch(
    (error): NameChange[] => {
      if (!isFault(error, 'chain/unreachable')) throw error
      unread = error
      return []
    },
  )
  const now = Math.max((await chain.reader.now()) * 1000, realClock.now())
  const terminal = createTerminal()
  print(terminal, name, shown, changes, now, await readRights(chain, name.label))
  if (unread !== undefined) terminal.line(`  The earlier changes are not shown: ${unread.message}\n`)
}

/** The record at the block that the endpoints agree on, and the result of its proof. */
async function prove(chain: OpenChain, label: string): Promise<Proven> {
  const { reader, addresses, endpoints } = chain
  const { address: registry, codeHash } = addresses.contracts.NameRegistry
  const target = { registry, codeHash, node: childNode(addresses.suffixNode, label) }
  // People want the present state, so this is the newest block that most endpoints have, not a final one.
  const headers = createQuorumHeaders({ endpoints, depth: 0 })
  let block: number | undefined
  try {
    const header = await headers.newest(realClock.now())
    block = header.number
    const record = await readName(reader, addresses, label, block)
    const proven = await proveByAny(endpoints, header.bytes, target)
    const differing = differences(record, proven.record)
    if (differing.length === 0) return { record, proof: 'verified', why: '', block }
    const why = `the endpoint's answer and its proof differ in ${differing.join(', ')}`
    return { record: proven.record, proof: 'failed', why, block }
  } catch (error) {
    if (!(error instanceof Fault)) throw error
    const record = await readName(reader, addresses, label)
    const proof = isFault(error, 'proof/invalid') ? 'failed' : 'unavailable'
    return { record, proof, why: error.message, block }
  }
}

function differences(reported: NameRecord, proven: NameRecord): string[] {
  return (Object.keys(reported) as (keyof NameRecord)[]).filter(field => reported[field] !== proven[field])
}

function print(
  terminal: Terminal,
  name: NormalizedLabel,
  shown: Proven,
  changes: readonly NameChange[],
  now: number,
  { roster, nameOf }: SiteRights,
): void {
  const { record, proof, why, block } = shown
  const { owner, delegate, zoneDelegate, expiresAt, sequence, contenthash, zonehash } = record
  const line = (what: string, text: string): void =>
    terminal.line(`  ${terminal.paint('dim', what.padEnd(9))} ${text}`)
  terminal.line()
  line('name', name.shown === name.label ? name.label : `${name.label} (${name.shown})`)
  if (reservedLabels.has(name.label)) line('owner', 'none: the name is reserved for the network')
  else if (owner === zeroAddress) line('owner', 'none: the name was never registered')
  else {
    const holder = roster ? 'the team' : nameOf(owner) === owner ? owner : `${nameOf(owner)} (${owner})`
    line('owner', now < expiresAt ? holder : `${holder} (expired)`)
    if (!neverExpires(expiresAt))
      line('expires', `${dayText(expiresAt)}${now < expiresAt ? '' : terminal.paint('yellow', ' (expired)')}`)
    if (delegate !== zeroAddress) line('delegate', delegate)
    if (zoneDelegate !== zeroAddress) line('zone delegate', zoneDelegate)
    line('content', contentText(contenthash))
    line('zone', contentText(zonehash))
    line('changes', `${sequence}`)
  }
  const colours = { verified: 'green', failed: 'red', unavailable: 'yellow' } as const
  const at = block === undefined ? '' : `, at block ${block}`
  line('proof', `${terminal.paint(colours[proof], proof)}${at}${why === '' ? '' : `: ${why}`}`)
  if (changes.length > 0) {
    terminal.line()
    const left = shown.record.sequence - Math.min(changes.length, changesShown)
    terminal.table(
      ['change', 'when', 'block', 'what'],
      changes
        .slice(-changesShown)
        .map(change => [
          `${change.sequence}`,
          change.blockAt === 0 ? '' : new Date(change.blockAt).toISOString().slice(0, 16).replace('T', ' '),
          `${change.blockNumber}`,
          changeText(change, nameOf),
        ]),
    )
    if (left > 0) terminal.line(`  and ${left} earlier`)
  }
  terminal.line()
}

function changeText(change: NameChange, nameOf: SiteRights['nameOf']): string {
  switch (change.event) {
    case 'NameAssigned':
    case 'NameRegistered':
      if (neverExpires(change.expiresAt * 1000)) return `registered by ${nameOf(change.owner)}`
      return `registered by ${nameOf(change.owner)} until ${dayText(change.expiresAt * 1000)}`
    case 'NameExtended':
      return `renewed until ${dayText(change.expiresAt * 1000)}`
    case 'NameTransferred':
      return `transferred to ${nameOf(change.to)}`
    case 'ZoneDelegateChanged':
      return change.delegate === zeroAddress ? 'zone delegate removed' : `zone delegate ${change.delegate}`
    case 'DelegateChanged':
    case 'ContentDelegateChanged':
      return change.delegate === zeroAddress ? 'delegate removed' : `delegate ${change.delegate}`
    case 'ContenthashChanged':
      return `content ${contentText(change.contenthash)}`
    case 'ZonehashChanged':
      return `zone ${contentText(change.zonehash)}`
  }
}

/** The CID, or the bytes if they are not a CID. */
function contentText(hash: string): string {
  if (hash === '0x') return 'none'
  return (
    cidOf(hash) ??
    followsText(hash) ??
    `${hash.slice(0, 80)}${hash.length > 80 ? '…' : ''} (not served by edges)`
  )
}
