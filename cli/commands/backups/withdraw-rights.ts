// Withdraws in an unpacked backup the rights that the team withdrew after it, before the edge starts.

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { withoutFault } from '../../../base/fault.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { contenthashOf } from '../../../client/publish/point-name.ts'
import { selector } from '../../../registry-contract/built-in/call-data.ts'
import { teamCall } from '../../../registry-contract/built-in/team-changes.ts'
import { registryInterface } from '../../../registry-contract/io/read-name.ts'
import { setTextCall } from '../../../registry-contract/io/text-records.ts'
import { type Call, zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { releaseCall } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { builtInFees } from '../../../registry-contract/io/wallet/fees.ts'
import { noSite } from '../../../registry-contract/names/domain-claims.ts'
import { nameOf } from '../../../registry-contract/names/rights.ts'
import { listMax } from '../../../registry-contract/names/team-change.ts'
import { readChange } from '../../../resolver/changes/change.ts'
import { logKey } from '../../../services/domains/change-logs.ts'
import { LogFile, logFilesIn } from '../../../services/domains/io/log-file.ts'
import type { AccessList } from '../../../services/partners/backups/access-list.ts'
import {
  type ChainRights,
  type Grant,
  readChainRights,
} from '../../../services/partners/backups/chain-rights.ts'
import type { SavedChain } from '../../backups/saved-names.ts'
import { printWarning } from '../../terminal.ts'
import type { EdgeKey } from './saved-statements.ts'

/** By site, the live version of the backup. */
type Roots = ReadonlyMap<string, string | undefined>

/** Adds a block for each withdrawal, and returns false if one of them has failed. */
export async function withdrawRights(
  chain: SavedChain,
  last: ChainRights,
  roots: Roots,
  { signer }: EdgeKey,
): Promise<boolean> {
  // A list from before the backup lacks rights that nobody has withdrawn.
  if (last.height < chain.height) return true
  const { ledger, rpc, addresses, tip } = chain
  const terms = { ...builtInFees, type: 2, chainId: addresses.chainId, gasLimit: 2_000_000 } as const
  let nonce = Number(await rpc.call('eth_getTransactionCount', [signer.address.toLowerCase(), 'latest']))
  let isComplete = true
  for (const [what, call] of withdrawals(chain, await readChainRights(chain), last, roots)) {
    const transaction = await signer.signTransaction({ ...call, ...terms, nonce })
    // Other edges may only be silent, and blocks that they have not confirmed would split the chain.
    const sealed =
      tip.edges.length === 1 && (await ledger.seal(tip.terms.at(-1)!, [transaction]).catch(withoutFault))
    if (sealed && 'hash' in sealed) nonce++
    else {
      printWarning(`the restore could not withdraw ${what}. Do that before you unblock any site.`)
      isComplete = false
    }
  }
  return isComplete
}

/** Members come last, because their keys and devices end with them, and cannot be revoked twice. */
function* withdrawals(
  chain: SavedChain,
  saved: ChainRights,
  last: ChainRights,
  roots: Roots,
): Generator<[what: string, Call]> {
  const { team, addresses } = chain
  const named = (subject: string) => (subject.startsWith('0x') ? nameOf(team.people, subject) : subject)
  const granted = new Set(last.grants.map(String))
  for (const grant of saved.grants)
    if (!granted.has(String(grant)))
      yield [`the ${grant[0]} ${named(grant[1])}`, callToEnd(chain, grant, roots)]
  for (const [site, key, count] of last.generations)
    if (
      team.nodeOf(site) &&
      !saved.generations.some(one => one[0] === site && one[1] === key && one[2] >= count)
    )
      yield [`the ${key.replace('inxt.', '')} of ${site}`, setTextCall(addresses, site, key, `${count}`)]
  if (last.requiresKeys && !saved.requiresKeys)
    yield ['access without a key', teamCall({ kind: 'keysRequired' })]
  for (const member of saved.members) {
    const { account } = member
    const now = last.members.find(one => one.account === account)
    if (now === undefined) yield [`the member ${named(account)}`, membersCall(chain, 'remove', account)]
    else if (!isDeepStrictEqual(now, member)) {
      const what = `the former role of ${named(account)}`
      const { role, sites, domains } = now
      yield [
        what,
        teamCall({ kind: 'role', account, role, sites: sites === 'all' ? sites : sites.slice(0, listMax) }),
      ]
      if (domains.length > 0)
        yield [what, teamCall({ kind: 'granted', account, sites: [], domains: domains.slice(0, listMax) })]
    }
  }
}

function callToEnd(chain: SavedChain, [kind, subject]: Grant, roots: Roots): Call {
  const { team, addresses } = chain
  const set = (name: string, value: string): Call => ({
    to: addresses.contracts.NameRegistry.address,
    data: registryInterface(addresses).encodeFunctionData(name, [team.nodeOf(subject), value]),
  })
  switch (kind) {
    case 'invitation':
      return membersCall(chain, 'revoke', subject)
    case 'key':
      return teamCall({ kind: 'revoked', account: subject })
    case 'device':
      return teamCall({ kind: 'deviceRevoked', account: subject, keepsLinked: true })
    case 'deploy key':
      return set('setContentDelegate', zeroAddress)
    case 'zone key':
      return set('setZoneDelegate', zeroAddress)
    case 'source':
      return set('setContenthash', roots.get(subject) ? contenthashOf(roots.get(subject)!) : '0x')
    case 'domain':
      return team.claims().some(({ name, site }) => name === subject && site === noSite)
        ? teamCall({ kind: 'domainsRemoved', domains: [subject] })
        : releaseCall(addresses, subject)
  }
}

function membersCall({ addresses }: SavedChain, name: string, account: string): Call {
  return {
    to: addresses.builtIn!.members,
    data: selector(`${name}(address)`) + account.slice(2).padStart(64, '0'),
  }
}

export async function revokeDnsKeys(
  data: string,
  lists: readonly AccessList[],
  network: string,
): Promise<void> {
  for (const path of await logFilesIn(join(data, 'domains'))) {
    const file = new LogFile(path)
    // The edge reports a damaged log, and accepts none of its keys.
    const log = await file.read(network).catch(withoutFault)
    if (log === undefined) continue
    const later = lists.flatMap(({ dnsRevocations }) => dnsRevocations[logKey(log.id)] ?? []).map(readChange)
    const needed = log.keyChanges.flatMap(
      ({ grant }) => later.find(one => grant && one.revoke?.id === grant.id && !log.has(one.id)) ?? [],
    )
    if (needed.length > 0) await file.write(log, await runInSlices(log.withVerified(needed)))
  }
}
