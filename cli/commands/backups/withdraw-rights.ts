// Withdraws in an unpacked backup the rights that the team withdrew after it, before the edge starts.

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { withoutFault } from '../../../base/fault.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { contenthashOf } from '../../../client/publish/point-name.ts'
import { selector } from '../../../registry-contract/built-in/call-data.ts'
import { addressList } from '../../../registry-contract/built-in/split.ts'
import { teamCall } from '../../../registry-contract/built-in/team-changes.ts'
import { registryInterface } from '../../../registry-contract/io/read-name.ts'
import { setTextCall } from '../../../registry-contract/io/text-records.ts'
import { type Call, zeroAddress } from '../../../registry-contract/io/wallet/contract-reader.ts'
import { releaseCall } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { builtInFees } from '../../../registry-contract/io/wallet/fees.ts'
import { idOf } from '../../../registry-contract/names/devices.ts'
import { noSite } from '../../../registry-contract/names/domain-claims.ts'
import { deviceNameOf, nameOf } from '../../../registry-contract/names/rights.ts'
import type { Roster, TeamMember } from '../../../registry-contract/names/roster.ts'
import { listMax, teamRoles } from '../../../registry-contract/names/team-change.ts'
import { generationKey } from '../../../registry-contract/signed/access-rules.ts'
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
import { requireConsent } from '../../cost-confirmation.ts'
import { printWarning } from '../../terminal.ts'
import { type EdgeKey, readStatements, writeStatements } from './saved-statements.ts'
import { takeOverSavedChain, updatePeers } from './take-over-saved-chain.ts'

/** By site, the live version of the backup. */
type Roots = ReadonlyMap<string, string | undefined>

/** Adds a block for each withdrawal, and returns false if one of them has failed. Fault input/declined. */
export async function withdrawRights(
  chain: SavedChain,
  last: ChainRights,
  roots: Roots,
  { signer }: EdgeKey,
  yes: boolean,
): Promise<boolean> {
  const { ledger, rpc, addresses, tip } = chain
  const terms = { ...builtInFees, type: 2, chainId: addresses.chainId, gasLimit: 2_000_000 } as const
  const self = signer.address.toLowerCase()
  let nonce = Number(await rpc.call('eth_getTransactionCount', [self, 'latest']))
  const saved = await readChainRights({ ...chain, date: Date.now() })
  const calls = [...withdrawals(chain, saved, last, roots, self)]
  const others = tip.edges.filter(({ peerKey }) => peerKey !== chain.peerKey)
  const isMemberIn = ({ members }: ChainRights): boolean => members.some(({ account }) => account === self)
  let isComplete = isMemberIn(last) || !isMemberIn(saved)
  if (!isComplete) printWarning('you removed the server that made this backup, and its key is valid again.')
  if (others.length > 0) {
    // An unconfirmed block may have a withdrawal, which the edge would not apply.
    if (chain.confirmed === tip.number && calls.every(([what]) => what === undefined)) return isComplete
    printWarning(
      `to keep removed members and keys out, this server must take over without ${addressList(others)}. ` +
        'Continue only if all other servers are permanently lost. If one is just down, start it first.',
    )
    await requireConsent(yes)
  }
  const term = others.length > 0 ? await takeOverSavedChain(chain) : tip.terms.at(-1)!
  for (const [what, call] of calls) {
    const transaction = await signer.signTransaction({ ...call, ...terms, nonce })
    const sealed = await ledger.seal(term, [transaction]).catch(withoutFault)
    if (sealed && 'hash' in sealed) nonce++
    else if (what !== undefined) {
      printWarning(`the restore cannot withdraw ${what}.`)
      isComplete = false
    }
  }
  if (others.length > 0) await updatePeers(chain)
  return isComplete
}

/** A call without `what` withdraws nothing. Members come last, because their keys and devices end with them. */
function* withdrawals(
  chain: SavedChain,
  saved: ChainRights,
  last: ChainRights,
  roots: Roots,
  self: string,
): Generator<[what: string | undefined, Call]> {
  const { team, addresses } = chain
  const named = (account: string) => nameOf(team.people, account)
  const granted = new Set(last.grants.map(String))
  const stays = (account: string): boolean =>
    last.members.some(one => one.account === account) ||
    last.grants.some(([, subject, terms]) => (terms ?? subject).startsWith(account))
  // A key that has outlasted its sponsor was adopted by an administrator.
  for (const { account, sponsor, isRevoked } of [...team.people.keys(), ...team.people.deployKeys()])
    if (!isRevoked && stays(account) && !stays(sponsor))
      yield [undefined, teamCall({ kind: 'adopted', account })]
  for (const grant of saved.grants)
    if (!granted.has(String(grant))) yield [describeGrant(team.people, grant), callToEnd(chain, grant, roots)]
  for (const [site, key, count] of last.generations)
    if (
      team.nodeOf(site) &&
      !saved.generations.some(one => one[0] === site && one[1] === key && one[2] >= count)
    )
      yield [`the ${revokedBy(key)} of ${site}`, setTextCall(addresses, site, key, `${count}`)]
  if (last.requiresKeys && !saved.requiresKeys)
    yield ['access without a key', teamCall({ kind: 'keysRequired' })]
  for (const member of saved.members.filter(({ account }) => account !== self)) {
    const { account } = member
    const now = last.members.find(one => one.account === account)
    if (now === undefined) yield [`the member ${named(account)}`, membersCall(chain, 'remove', account)]
    else if (hasLost(member, now) || (last.height >= saved.height && !isDeepStrictEqual(now, member))) {
      const { role, sites, domains } = now
      const what = hasLost(member, now) ? `the former role of ${named(account)}` : undefined
      const labels = sites === 'all' ? [] : sites
      const part = (all: readonly string[], from: number) => all.slice(from, from + listMax)
      yield [what, teamCall({ kind: 'role', account, role, sites: sites === 'all' ? sites : part(sites, 0) })]
      for (let i = 0; i < Math.max(labels.length, domains.length); i += listMax)
        yield [
          undefined,
          teamCall({ kind: 'granted', account, sites: part(labels, i), domains: part(domains, i) }),
        ]
    }
  }
}

/** Uses the names and ids that the commands for revoking accept. */
function describeGrant(people: Roster, [kind, subject]: Grant): string {
  if (kind === 'device') return `${deviceNameOf(people, subject)} (${idOf(subject)})`
  if (kind === 'invitation') return `the invitation ${idOf(subject)}`
  if (kind === 'key') return nameOf(people, subject)
  return kind === 'domain' ? `the domain ${subject}` : `the ${kind} of ${subject}`
}

const revokedBy = (key: string): string =>
  key === generationKey ? 'Redis passwords' : key.replace('inxt.', '').replace('-', ' ')

function hasLost(before: TeamMember, { role, sites, domains }: TeamMember): boolean {
  if (teamRoles.indexOf(role) > teamRoles.indexOf(before.role)) return true
  if (sites === 'all') return false
  if (before.sites === 'all') return true
  return before.sites.some(one => !sites.includes(one)) || before.domains.some(one => !domains.includes(one))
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

/** Of two statements with the same subject, the table loads the last. An order applies to one version only. */
export async function repeatStatements(data: string, listed: AccessList['statements'], roots: Roots) {
  type Row = [label: string, { version?: number; at?: number; root?: string }]
  const rank = ([, { version, at }]: Row): number => version ?? at ?? 0
  for (const [kind, rows] of Map.groupBy(listed, row => row.kind)) {
    const later = rows
      .map(({ label, statement }) => [label, statement] as Row)
      .filter(([label, { root }]) => root === roots.get(label))
    const all = [...((await readStatements(data, kind)) as Row[]), ...later].sort((a, b) => rank(a) - rank(b))
    await writeStatements(data, kind, all)
  }
}
