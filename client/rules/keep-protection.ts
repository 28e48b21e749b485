// Stops a change that would weaken the protection of a site, unless the caller agrees.
//
// The rules of a site outlive its versions, but those of `_proxy.json` belong to one. The last version on the chain
// decides, so the check also works for a colleague who has never seen that file.

import type { CID } from 'multiformats/cid'
import { fileText } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { proxyFileBytesMax, proxyFileName } from '../../edge/sites/proxy-file.ts'
import { agreedVersion } from '../../services/ipfs/io/agreed-version.ts'
import { readBlocksFrom, readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { createSteps, type OnProgress } from '../operations/progress.ts'
import type { Ask, ConsentQuestion } from '../operations/question.ts'
import type { Imported } from '../publish/hash-folder.ts'
import { cidOf, type OwnedName } from '../publish/point-name.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { lastVersion } from '../publish/version-history.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { lostProtection, type Protection, protectionOfFile } from './lost-protection.ts'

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
  await confirmWeakening(caller, await describeWeakening(caller, change))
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
    const before = await readProtection(getLast, parseCid(last))
    if (before.rules.length === 0 && !before.httpsOnly) return []
    const lost = lostProtection(before, await readProtection(get, root))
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
  return root === undefined ? protectionOfFile() : await readProtection(stored.get, parseCid(root))
}

async function rootOf(edges: readonly NetworkEdge[], name: string, contenthash: string) {
  const source = followedSource(contenthash)
  return source === undefined ? cidOf(contenthash) : agreedVersion(edges, name, source)
}

export async function readProtection(get: GetBlock, root: CID): Promise<Protection> {
  const bytes = await readSiteFile(get, root, proxyFileName, proxyFileBytesMax)
  return protectionOfFile(bytes && fileText(bytes))
}
