// Prevents that a readable version replaces an encrypted site by accident.
//
// The site's last version decides, so the check works on any machine. Its root block is checked by hash, and all edges
// are asked for it. If none has it, nobody can tell whether the site was encrypted, and the publisher must decide.

import type { CID } from 'multiformats/cid'
import { Fault, withoutFault } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { policyFile } from '../../resolver/selection/edge-policy.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network-profile.ts'
import type { Imported } from '../publish/hash-folder.ts'
import { cidOf } from '../publish/point-name.ts'
import { localTree } from '../publish/read-local-folder.ts'
import { siteHistory } from '../publish/version-history.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { hasSiteKey } from './io/stored-site-key.ts'

export interface NextVersion {
  readonly name: string
  /** It is a folder on this machine, or the root of a version that edges store. */
  readonly version: Imported | CID
  /** The owner has said that everybody may read the site from now on. */
  readonly makePublic: boolean | undefined
  /** A dry run does not know the account that will publish. */
  readonly publisher: string | undefined
}

/** encrypt-site.ts writes these entries into the root, and no others. */
const markers = ['inxt-index', 'inxt-worker.js']
const entries = new Set([...markers, 'inxt-files', 'index.html', '_redirects', '_headers', policyFile])

/** `unpublish` adds an empty version. Several in a row are rare. */
const versionsRead = 8

/** Call this before any block leaves the machine. Faults: publish/discloses, chain/*. */
export async function keepEncrypted(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  { name, version, makePublic, publisher }: NextVersion,
): Promise<void> {
  const { owner, expiresAt, contenthash } = await readName(chain.reader, chain.addresses, name)
  if (makePublic && (publisher ?? owner).toLowerCase() === owner) return
  // An expired name is new to everybody but its last owner.
  const isExpired = (await chain.reader.now()) * 1000 >= expiresAt
  if (isExpired && publisher?.toLowerCase() !== owner) return
  using stored = readBlocksFrom(edges)
  const folder = 'blocks' in version ? version : undefined
  const root = 'blocks' in version ? version.root : version
  const last =
    cidOf(contenthash) ?? (await siteHistory(chain, name, versionsRead)).find(({ cid }) => cid)?.cid
  // The hash cache knows only versions that were published straight from a folder.
  if (last === formatCid(root) || (last && last === folder?.earlier?.root)) return
  // Without any version, an encrypted preview from this machine counts.
  const wasEncrypted = last
    ? await isEncrypted(parseCid(last), stored.get)
    : await hasSiteKey(`${name}.${chain.addresses.suffix}`)
  if (wasEncrypted === false || (makePublic && wasEncrypted === undefined)) return
  if (await isEncrypted(root, folder === undefined ? stored.get : localTree(folder).get)) return
  if (makePublic)
    throw new Fault(
      'publish/discloses',
      `${name} is encrypted, and only its owner ${owner} can make it public`,
      {
        hint: 'Add --encrypt, or use the wallet of the owner.',
      },
    )
  const what = wasEncrypted
    ? `${name} is encrypted, and this version is not`
    : `no edge has the last version of ${name}, so it may have been encrypted`
  throw new Fault('publish/discloses', what)
}

/**
 * Whether an encrypted version replaces one that may be readable. The name is then cleared first: an edge that cannot
 * fetch the new version cannot see that it is encrypted, and would go on serving the readable one.
 */
export async function becomesEncrypted(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  { name, version }: Pick<NextVersion, 'name' | 'version'>,
): Promise<boolean> {
  using stored = readBlocksFrom(edges)
  const [root, get] = 'blocks' in version ? [version.root, localTree(version).get] : [version, stored.get]
  if (!(await isEncrypted(root, get))) return false
  const present = cidOf((await readName(chain.reader, chain.addresses, name)).contenthash)
  if (present === undefined || present === formatCid(root)) return false
  return !(await isEncrypted(parseCid(present), stored.get))
}

/** Returns undefined if the root block is missing. */
async function isEncrypted(root: CID, get: GetBlock): Promise<boolean | undefined> {
  const bytes = await get(root).catch(withoutFault)
  if (bytes === undefined) return undefined
  try {
    const node = decodeNode(root, bytes)
    const names = node.kind === 'directory' ? node.links.map(({ name }) => name) : []
    return markers.every(name => names.includes(name)) && names.every(name => entries.has(name))
  } catch (error) {
    return withoutFault(error) ?? false
  }
}
