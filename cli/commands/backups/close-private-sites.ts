// Blocks each site of an unpacked backup that has changed or become private since (docs/decisions/0117).

import { randomBytes } from 'node:crypto'
import * as v from 'valibot'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import { ruleSummary } from '../../../client/rules/describe-rule.ts'
import { ruleChangeText } from '../../../registry-contract/signed/rule-change.ts'
import { readSavedVersions } from '../../../services/content/follow-versions.ts'
import { decodeRoot } from '../../../services/live-network.ts'
import { type AccessList, isWanted, type SiteLists } from '../../../services/partners/backups/access-list.ts'
import { isInForce, restoreNote } from '../../../services/rules/api.ts'
import { type StoredChange, storedChange } from '../../../services/rules/later-rules.ts'
import { openSavedChain } from '../../backups/saved-names.ts'
import { askerFor, type ConsentOptions } from '../../cost-confirmation.ts'
import { printWarning } from '../../terminal.ts'
import { dropVersions } from './drop-versions.ts'
import { restoreDenyRules } from './restore-deny-rules.ts'
import { savedSecretDigests } from './saved-secrets.ts'
import { type EdgeKey, readEdgeKey, readStatements, writeStatements } from './saved-statements.ts'
import { findSurvivors } from './surviving-edges.ts'
import { repeatStatements, revokeDnsKeys, withdrawRights } from './withdraw-rights.ts'

export interface ClosedSite {
  readonly site: string
  readonly reason: string
  /** Id of the `block` rule. */
  readonly rule: string
  /** Summaries of the `allow` rules that were left out, because visitors would pass the block with them. */
  readonly dropped: readonly string[]
}

const isAllowing = (change: StoredChange): boolean =>
  change.rule?.action === 'allow' && isInForce(change, Date.now())

const lacksVersion = (root: string): string => `the backup lacks its version ${root}`
/** Ends a reason. The next publication must not keep the restored version as an earlier one. */
export const wasDropped = ', and the restored one was dropped'

/** Whether `change` is a block whose only reason ends when the site has the version `root`. */
export const waitsFor = (change: unknown, root: string, ending = ''): change is StoredChange =>
  v.is(storedChange, change) &&
  v.is(v.object({ note: v.literal(restoreNote + lacksVersion(root) + ending) }), change.rule)

/** `offered` has one list for each edge of the partner. `denyLists` has the digests of those in the backup. */
export async function closePrivateSites(
  data: string,
  offered: readonly AccessList[],
  denyLists: readonly string[],
  consent: ConsentOptions,
): Promise<ClosedSite[]> {
  const addresses = (await readNetwork(data)).addresses!
  const key = await readEdgeKey(data, addresses)
  const served = new Map(await readSavedVersions(data))
  await using stack = new AsyncDisposableStack()
  const chain = await openSavedChain(data, addresses, stack, 'newest block')
  // A list from before the backup lacks sites, versions and rights that nobody has withdrawn.
  const lists = offered.filter(({ rights }) => rights.height >= chain.confirmed)
  if (lists.length === 0) {
    printWarning('the partner does not know what you removed or protected after the backup. Repeat that.')
    await confirmOldRights(consent)
    if (offered.length > 0) return []
  }
  const ownRules = lists.map(({ deny }) => deny.own)
  await restoreDenyRules(data, ownRules)
  const names = [...chain.registry.names()]
  const live = names.filter(({ contenthash }) => contenthash !== '0x')
  const roots = new Map(
    live.map(one => [one.label, decodeRoot(one.contenthash) ?? served.get(one.label)?.root]),
  )
  await dropVersions(data, lists, roots, key)
  await revokeDnsKeys(data, lists, key.network)
  const [newest] = lists.toSorted((a, b) => b.rights.height - a.rights.height)
  const rights = newest?.rights
  await repeatStatements(data, newest?.statements ?? [], roots)
  const survivors = await findSurvivors(chain.tip.edges, newest)
  if (survivors === 'uncertain' && rights !== undefined) {
    printWarning('another of your edges answers, but it is behind, or the backup does not know its address.')
    await confirmOldRights(consent)
  }
  // A block would spread to a surviving edge, and a withdrawal would split the chain.
  if (survivors !== 'none') return []
  const { yes = false } = consent
  const hasOldRights = rights !== undefined && !(await withdrawRights(chain, rights, roots, key, yes))
  if (hasOldRights) await confirmOldRights(consent)
  const common = { denyLists, hasOldRights, secrets: await savedSecretDigests(data) }
  let statements = await readStatements(data, 'rules')
  const closed: ClosedSite[] = []
  for (const { label: site } of names) {
    const saved = statements.flatMap(([label, one]) =>
      label === site && v.is(storedChange, one) ? [one] : [],
    )
    const reason = reasonToClose(
      { site, saved, root: roots.get(site), wasLive: roots.has(site), ...common },
      lists,
    )
    if (reason === undefined) continue
    const block = await signBlock(key, site, reason)
    const dropped = saved.filter(isAllowing)
    statements = [...statements.filter(([, change]) => !dropped.some(one => one === change)), [site, block]]
    closed.push({ site, reason, rule: block.id, dropped: dropped.map(({ summary }) => summary) })
  }
  await writeStatements(data, 'rules', statements)
  return closed
}

async function confirmOldRights(consent: ConsentOptions): Promise<void> {
  printWarning(
    'members, keys and pages that you removed after the backup may come back, and sites that you protected since ' +
      'may be public. Before you continue, close the ports of your servers in the firewall. Open them when you have ' +
      'repeated those changes.',
  )
  if (await askerFor(consent)({ kind: 'consent', text: 'Continue?', weakens: true })) return
  throw new Fault('input/declined', 'Nothing was restored.', {
    hint: 'Answer y, or run the command with --weaken-protection.',
  })
}

interface SavedSite {
  readonly site: string
  readonly saved: readonly StoredChange[]
  readonly root: string | undefined
  readonly wasLive: boolean
  readonly secrets: readonly (string | undefined)[]
  readonly hasOldRights?: boolean
  readonly denyLists: readonly string[]
}

export function reasonToClose(backup: SavedSite, lists: SiteLists): string | undefined {
  const roots = new Set(lists.flatMap(({ sites }) => sites.get(backup.site)?.root ?? []))
  const lacking = [...roots].filter(root => root !== backup.root).map(lacksVersion)
  const isDropped = lacking.length > 0 && backup.root && !isWanted(lists, backup.site, backup.root, false)
  const own =
    [lostProtection(backup, lists), ...lacking].filter(Boolean).join(', and ') + (isDropped ? wasDropped : '')
  // A repeated reason is named once. A block without a reason must still close the site.
  const earlier = lists
    .flatMap(list => unsavedBlocks(backup, list))
    .filter(({ reason }) => reason === '' || reason !== own)
    .map(({ reason }) => `${printableText(reason)} (as an earlier restore found)`)
  return [own, ...new Set(earlier)].filter(Boolean).join(', and ') || undefined
}

/** Returns the blocks that a restore has added since the backup. */
function unsavedBlocks({ site, saved }: SavedSite, { sites }: SiteLists[number]) {
  return sites.get(site)?.restoreBlocks?.filter(({ id }) => !saved.some(change => change.id === id)) ?? []
}

function lostProtection(backup: SavedSite, lists: SiteLists): string | undefined {
  const { site, saved, wasLive, denyLists, secrets, hasOldRights } = backup
  for (const list of lists) {
    const last = list.sites.get(site)
    if (last === undefined || (wasLive && last.state === 'unpublished'))
      return 'it was unpublished after the backup'
    if (last.state === 'denied') return 'it was on the deny list'
    const blocks = unsavedBlocks(backup, list)
    const known = [...saved, ...blocks]
    if (last.closing.some(id => !known.some(rule => rule.id === id)))
      return 'it got a password or an access rule after the backup'
    const lacksAllowRule = saved.some(one => isAllowing(one) && !last.allowing.includes(one.id))
    // A restore that blocks a site also removes its allow rules.
    if (last.closing.length > 0 && lacksAllowRule && blocks.length === 0)
      return 'it lost an allow rule after the backup'
    if (last.secrets !== undefined && !secrets.includes(last.secrets))
      return 'its password or secrets changed after the backup'
  }
  if (lists.some(({ deny }) => deny.others.some(digests => !digests.some(one => denyLists.includes(one)))))
    return 'a list of content.denyLists was added or changed after the backup'
  if (lists.length === 0) return 'the partner cannot tell whether it has stayed public'
  return hasOldRights ? 'rights that were withdrawn after the backup are back' : undefined
}

async function signBlock({ signer, network }: EdgeKey, site: string, reason: string): Promise<StoredChange> {
  const rule = { action: 'block', note: (restoreNote + reason).slice(0, 200) } as const
  const terms = { id: toHex(randomBytes(4)), at: Date.now(), summary: ruleSummary(rule), rule }
  const signature = await signer.signMessage(ruleChangeText(network, site, terms))
  return { ...terms, by: signer.address.toLowerCase(), signature, owner: '' }
}
