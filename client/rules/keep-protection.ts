// Stops a change that would weaken the protection of a site, unless the caller agrees.
//
// The rules of a site outlive its versions, but those of `_proxy.json` belong to one. The last version on the chain
// decides, so the check also works for a colleague who has never seen that file.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import type { SiteRule } from '../../edge/rules/site-rule.ts'
import { appliesAtHost, protectedPathsOfRules } from '../../edge/sites/protected-paths.ts'
import { proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { agreedVersion } from '../../services/content/io/agreed-version.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { createSteps, type OnProgress } from '../operations/progress.ts'
import type { Ask, ConsentQuestion } from '../operations/question.ts'
import type { Imported } from '../publish/hash-folder.ts'
import { cidOf, type OwnedName } from '../publish/point-name.ts'
import { withPrivateRules } from '../publish/private-rules.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { lastVersion } from '../publish/version-history.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { lostProtection, type Protection, protectionOfFile } from './lost-protection.ts'
import { findPublicFiles, readProtectedPaths } from './public-files.ts'

interface Caller {
  readonly ask?: Ask<ConsentQuestion>
  readonly onProgress?: OnProgress
  /** Consent to replace a version that no edge has, however it was protected. */
  readonly makePublic?: boolean | undefined
}

interface VersionChange {
  readonly chain: OpenChain
  readonly edges: readonly NetworkEdge[]
  readonly name: Pick<OwnedName, 'label' | 'contenthash' | 'isNew'>
  /** A folder on this machine, or the CID of a version that edges store. */
  readonly next: Imported | CID
  /** Reads the blocks of stored versions, in place of `edges`. */
  readonly blocks?: { readonly get: GetBlock }
}

/** `details` says what would be lost. Fault rule/weakens. */
export async function confirmWeakening(
  { ask }: Caller,
  details: readonly string[],
  hint?: string,
): Promise<void> {
  if (details.length === 0) return
  if (await ask?.({ kind: 'consent', weakens: true, details, text: 'Continue with less protection?' })) return
  throw new Fault('rule/weakens', details.join('\n'), hint === undefined ? {} : { hint })
}

/** Faults: rule/weakens, content/*, chain/*. */
export async function keepProtection(caller: Caller, change: VersionChange): Promise<void> {
  const { next } = change
  const exposed = 'blocks' in next ? [] : await describePublicFiles(change, next)
  await confirmWeakening(caller, [...(await describeWeakening(caller, change)), ...exposed])
}

/** For a version that this command has not built, and therefore not encrypted. Faults: content/*, net/unreachable. */
export async function describePublicFiles(
  { chain, edges, name: { label }, blocks }: Omit<VersionChange, 'next'>,
  root: CID,
): Promise<string[]> {
  if (chain.addresses.builtIn !== undefined) return []
  using reader = readBlocksFrom(edges, chain)
  const get = withPrivateRules({ chain, edges, name: label }, (blocks ?? reader).get, [root])
  const ofSite = await readProtectedPaths(edges, label)
  const files = await readProtection(get, root)
    .then(own => findPublicFiles(get, root, [...ofSite, ...protectedPathsOfRules(own.rules)]))
    // Without its blocks or its key, a version shows nothing.
    .catch(withoutFault)
  if (files === undefined) return []
  return [
    `This version of ${label} has protected files in plain text, which anybody can read by CID: ${files}`,
    `To encrypt them, publish its folder instead: inxt publish FOLDER ${label}`,
  ]
}

/** Returns no lines if the next version protects all that the last one did. Faults: content/*, chain/*. */
export async function describeWeakening(
  { onProgress, makePublic }: Caller,
  { chain, edges, name: { label, contenthash, isNew }, next, blocks }: VersionChange,
): Promise<string[]> {
  if (isNew) return []
  const cid = await rootOf(edges, label, contenthash)
  const latest = cid ? { cid } : await lastVersion(chain, label)
  if (latest === 'unknown')
    return makePublic
      ? []
      : [`This version may protect less, because the endpoint does not list the last version of ${label}.`]
  const last = latest?.cid
  using reader = readBlocksFrom(edges, chain)
  const stored = blocks ?? reader
  const [root, get] = 'blocks' in next ? [next.root, localTree(next).get] : [next, stored.get]
  if (!last || last === formatCid(root)) return []
  let hasRoot = false
  const getLast: GetBlock = async cid => {
    const bytes = await stored.get(cid)
    hasRoot = true
    return bytes
  }
  try {
    const site = { chain, edges, name: label }
    const before = await readProtection(withPrivateRules(site, getLast, [parseCid(last)]), parseCid(last))
    if (before.rules.length === 0 && !before.httpsOnly) return []
    const lost = lostProtection(before, await readProtection(withPrivateRules(site, get, [root]), root))
    return lost.length > 0
      ? [`This version of ${label} drops or relaxes rules of ${proxyFileName}:`, ...lost]
      : []
  } catch (error) {
    if (!isFault(error)) throw error
    const what = `the access rules of ${label} cannot be compared: ${error.message}`
    if (hasRoot || !makePublic) return [`This version may protect less, because ${what}`]
    await createSteps(onProgress).note(what)
    return []
  }
}

/** Returns the rules of the live version's `_proxy.json`. Faults: content/*, access/denied. */
export async function readLiveProtection(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
  contenthash: string,
): Promise<Protection> {
  const root = await rootOf(edges, name, contenthash)
  using stored = readBlocksFrom(edges, chain)
  if (root === undefined) return protectionOfFile()
  const cid = parseCid(root)
  return await readProtection(withPrivateRules({ chain, edges, name }, stored.get, [cid]), cid)
}

interface LiveSite {
  readonly chain: OpenChain
  readonly edges: readonly NetworkEdge[]
  readonly name: string
  readonly contenthash: string
}

/** Refuses a new rule that would only seem to protect files. Faults: publish/discloses, content/*. */
export async function requireNothingPublic(site: LiveSite, rule: SiteRule): Promise<void> {
  const { name } = site
  // The owner leaves the pages open at the site's own host.
  if (!appliesAtHost(rule, `${name}.${site.chain.addresses.suffix}`)) return
  const files = await findLivePublicFiles(site, [rule])
  if (files === undefined) return
  throw new Fault('publish/discloses', `the rule cannot protect files that are public already: ${files}`, {
    meaning:
      'On this network, anybody can read published files by their CID, and may keep them. The rule was not added.',
    hint:
      `Publish the site without these files, or run \`inxt unpublish ${name}\`. Then add the rule, and publish the ` +
      'files: from then on they are encrypted. What was published before stays public.',
  })
}

/** Names the files of the live version that `rules` protect, but that are public by CID. Faults: content/*. */
export async function findLivePublicFiles(
  site: LiveSite,
  rules: readonly SiteRule[],
): Promise<string | undefined> {
  const { chain, edges } = site
  const paths = protectedPathsOfRules(rules)
  if (chain.addresses.builtIn !== undefined || paths.length === 0) return undefined
  const root = await rootOf(edges, site.name, site.contenthash)
  using stored = readBlocksFrom(edges, chain)
  return root && (await findPublicFiles(stored.get, parseCid(root), paths))
}

async function rootOf(edges: readonly NetworkEdge[], name: string, contenthash: string) {
  const source = followedSource(contenthash)
  return source === undefined ? cidOf(contenthash) : agreedVersion(edges, name, source)
}

export async function readProtection(get: GetBlock, root: CID): Promise<Protection> {
  const bytes = await readSiteFile(get, root, proxyFileName, proxyFileBytesMax)
  return protectionOfFile(bytes && fileText(bytes))
}
