// `inxt name show`: shows the record of a name on chain, its history, and the result of its storage proof.

import { type Fault, isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { readRights, type SiteRights } from '../../../client/access/rights.ts'
import { historyHelp } from '../../../client/edges/registry-from-edges.ts'
import { dayText } from '../../../client/names/change-name.ts'
import { type ProvenName, prove } from '../../../client/names/prove-name.ts'
import { cidOf, followsText } from '../../../client/publish/point-name.ts'
import { type NameChange, nameHistory } from '../../../registry-contract/io/name-history.ts'
import { zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { childNode } from '../../../registry-contract/names/label.ts'
import { neverExpires } from '../../../registry-contract/names/name-expiry.ts'
import { type NormalizedLabel, normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { reservedLabels } from '../../../resolver/zone/suffix-zone.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson, type Terminal } from '../../terminal.ts'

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
  let unread: Fault | undefined
  const changes = await nameHistory(rpc, addresses, node, changesShown, historyHelp(chain, name.label)).catch(
    (error): NameChange[] => {
      if (!isFault(error, 'chain/unreachable') && !isFault(error, 'access/denied')) throw error
      unread = error
      return []
    },
  )
  const now = Math.max((await chain.reader.now()) * 1000, realClock.now())
  const terminal = createTerminal()
  print(terminal, name, shown, changes, now, await readRights(chain, name.label))
  const isCut = changes.length < Math.min(sequence, changesShown)
  if (isCut && addresses.builtIn === undefined) process.exitCode = 2
  if (unread !== undefined) terminal.line(`  The earlier changes are not shown: ${unread.message}\n`)
}

function print(
  terminal: Terminal,
  name: NormalizedLabel,
  shown: ProvenName,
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
