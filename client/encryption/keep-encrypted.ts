// Stops an unencrypted version, or one with another key, from replacing an encrypted site by accident.
//
// The site's last version decides, so the check works on any machine. Its root block is checked by hash, and all edges
// are asked for it. If none has it, nobody can tell whether the site was encrypted, and the publisher must decide.

import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { Fault, withoutFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { readFile } from '../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { deniedByTeam, readRights, type SiteRights } from '../access/rights.ts'
import { ClocksDiffer, readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { Imported } from '../publish/hash-folder.ts'
import { cidOf, followsText } from '../publish/point-name.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { lastVersion } from '../publish/version-history.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { indexStartBytes, opensIndex } from './encrypt-site.ts'
import { hasSiteKey, siteKeyFile } from './io/stored-site-key.ts'
import type { SiteKey } from './site-key.ts'

export interface NextVersion {
  readonly name: string
  /** Local folder, or the CID of a version stored on edges. */
  readonly version: Imported | CID
  /** Whether the owner has agreed to make the site public. */
  readonly makePublic: boolean | undefined
  /** Publishing account; unknown in a dry run. */
  readonly publisher: string | undefined
  /** Encryption key of this version, which must match that of the last version. */
  readonly sameKey?: SiteKey | undefined
}

/** encrypt-site.ts writes these entries into the root, and no others. */
const markers = ['inxt-index', 'inxt-worker.js']
const entries = new Set([...markers, 'inxt-files', 'index.html', '_redirects', '_headers', policyFile])

/** Call this before any block is sent. Faults: publish/discloses, publish/locks-out, access/denied, chain/*. */
export async function keepEncrypted(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  { name, version, makePublic, publisher, sameKey }: NextVersion,
  known?: { readonly rights: SiteRights; readonly get: GetBlock },
): Promise<void> {
  const rights = known?.rights ?? (await readRights(chain, name))
  const { owner, contenthash } = rights.record
  if (makePublic && (publisher === undefined || rights.refusal(publisher, 'manage') === undefined)) return
  // An expired name counts as unused, except for its last owner.
  if (rights.isFree && publisher?.toLowerCase() !== owner) return
  using reader = readBlocksFrom(edges, chain)
  const stored = known ?? reader
  const folder = 'blocks' in version ? version : undefined
  const root = 'blocks' in version ? version.root : version
  const present = { cid: cidOf(contenthash), follows: followsText(contenthash) }
  const isSite = (version: { cid?: string | null | undefined; follows?: string | undefined }) =>
    version.cid ?? version.follows
  const latest = isSite(present) ? present : await lastVersion(chain, name, isSite)
  const isUnknown = latest === 'unknown'
  // A site that follows a source is public.
  if (!isUnknown && latest?.follows !== undefined) return
  const last = isUnknown ? undefined : latest?.cid
  // The hash cache knows only versions that were published straight from a folder.
  if (last === formatCid(root) || (last && last === folder?.earlier?.root)) return
  const host = `${name}.${chain.addresses.suffix}`
  // Without any version, an encrypted preview from this machine counts.
  const hadKey = async () => (await hasSiteKey(host)) || (isUnknown ? undefined : false)
  const wasEncrypted = last ? await isEncrypted(parseCid(last), stored.get) : await hadKey()
  // The edges of a team hide protected versions from a removed member or a revoked key.
  const refusal =
    rights.roster && publisher !== undefined ? rights.refusal(publisher, 'publish-previews') : undefined
  if (wasEncrypted === undefined && refusal !== undefined)
    throw deniedByTeam(refusal, rights.roster, publisher)
  if (wasEncrypted === false || (makePublic && wasEncrypted === undefined)) return
  if ((last || isUnknown) && sameKey) await requireSameKey(host, sameKey, last, stored.get)
  if (await isEncrypted(root, folder === undefined ? stored.get : localTree(folder).get)) return
  const encrypt = await howToEncrypt(host)
  if (makePublic) {
    const who = rights.roster ? 'a member with a right to it' : `its owner ${owner}`
    throw new Fault('publish/discloses', `${name} is encrypted, and only ${who} can make it public`, {
      hint:
        `To keep the site private, ${encrypt}. ` +
        `Or use the ${rights.roster ? 'key of such a member' : 'wallet of the owner'}.`,
    })
  }
  const lack = isUnknown ? 'the endpoint does not list' : 'no edge has'
  const what = wasEncrypted
    ? `${name} is encrypted, and this version is not`
    : `${lack} the last version of ${name}, so it may have been encrypted`
  const hint = wasEncrypted
    ? `To keep the site private, ${encrypt}. To open the site to everybody, add --make-public.`
    : `If everybody may read the site, add --make-public. Otherwise, ${encrypt}.`
  throw new Fault('publish/discloses', what, {
    hint: folder === undefined ? hint : `${hint} The dashboard has both under Settings.`,
  })
}

function howToBringKey(host: string): string {
  const copy = `copy ${siteKeyFile(host)} from the machine that published the last version`
  return `${copy}, or give its link or passphrase with --reader-passphrase-file`
}

/** Names the command, because `rollback`, `promote`, `proxy` and the others have no --encrypt. */
async function howToEncrypt(host: string): Promise<string> {
  const publish = 'use `inxt publish` with --encrypt'
  return (await hasSiteKey(host)) ? publish : `${publish}, and ${howToBringKey(host)}`
}

/** If no edge has the last version, a key that existed before is taken to be its key. */
async function requireSameKey(
  host: string,
  key: SiteKey,
  last: string | null | undefined,
  get: GetBlock,
): Promise<void> {
  const start = last ? await readIndexStart(parseCid(last), get).catch(withoutFault) : undefined
  const isNew = key.store !== undefined
  if (start === undefined ? !isNew : opensIndex(key, start)) return
  const given = key.isFromLink ? 'this link' : key.salt ? 'this passphrase' : 'the key on this machine'
  const what = isNew
    ? `${host} ${start === undefined ? 'may be' : 'is'} encrypted, and this machine does not have its key`
    : `${given} does not open the last version of ${host}`
  throw new Fault('publish/locks-out', what, {
    hint: `To keep the links, ${howToBringKey(host)}. To change the key on purpose, publish with --encrypt --new-key.`,
  })
}

async function readIndexStart(root: CID, get: GetBlock): Promise<Uint8Array | undefined> {
  const index = await resolvePath(get, root, 'inxt-index')
  return index.kind === 'file' ? buffer(readFile({ get, cid: index.cid, end: indexStartBytes })) : undefined
}

/** Whether an encrypted version replaces a readable one, or undefined if no edge tells. */
export async function becomesEncrypted(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  { name, version }: Pick<NextVersion, 'name' | 'version'>,
): Promise<boolean | undefined> {
  using stored = readBlocksFrom(edges, chain)
  const [root, get] = 'blocks' in version ? [version.root, localTree(version).get] : [version, stored.get]
  if (!(await isEncrypted(root, get))) return false
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  if (followsText(contenthash) !== undefined) return true
  const latest = cidOf(contenthash) ? { cid: cidOf(contenthash) } : await lastVersion(chain, name)
  if (latest === 'unknown') return undefined
  const last = latest?.cid
  if (!last || last === formatCid(root)) return false
  const wasEncrypted = await isEncrypted(parseCid(last), stored.get)
  return wasEncrypted === undefined ? undefined : !wasEncrypted
}

/** Returns undefined if the root block is missing. Throws `ClocksDiffer`. */
export async function isEncrypted(root: CID, get: GetBlock): Promise<boolean | undefined> {
  const bytes = await get(root).catch(error => {
    if (error instanceof ClocksDiffer) throw error
    return withoutFault(error)
  })
  if (bytes === undefined) return undefined
  try {
    const node = decodeNode(root, bytes)
    const names = node.kind === 'directory' ? node.links.map(({ name }) => name) : []
    return markers.every(name => names.includes(name)) && names.every(name => entries.has(name))
  } catch (error) {
    return withoutFault(error) ?? false
  }
}
