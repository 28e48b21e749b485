// Finds protected files that the live version of a site of an open network has in plain text. That needs no wallet.

import { isFault, withoutFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { protectedPathsOfRules } from '../../edge/sites/protected-paths.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { liveVersion } from '../publish/live-version.ts'
import { readProtection } from '../rules/keep-protection.ts'
import { findPublicFiles, readProtectedPaths } from '../rules/public-files.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Checks, notApplicable, notChecked, nothingFound, warning } from './check-result.ts'

export async function checkExposedFiles(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<Checks> {
  if (edges.length === 0 || chain.addresses.builtIn !== undefined) return notApplicable
  try {
    const files = await findExposedFiles(chain, edges, name)
    if (files === undefined) return nothingFound
    const hint = `To encrypt them, publish the site again: inxt publish FOLDER ${name}`
    return [warning('rules', `anybody can read protected files of ${name} by their CID: ${files}`, hint)]
  } catch (error) {
    if (!isFault(error)) throw error
    return [notChecked('rules', error.message, error.hint)]
  }
}

async function findExposedFiles(chain: OpenChain, edges: readonly NetworkEdge[], name: string) {
  const { contenthash } = await readName(chain.reader, chain.addresses, name)
  const version = await liveVersion(edges, name, contenthash)
  if (version === undefined) return undefined
  using blocks = readBlocksFrom(edges, chain)
  const root = parseCid(version)
  // An encrypted `_proxy.json` cannot be read here, and the files under its rules are encrypted too.
  const own = await readProtection(blocks.get, root).catch(withoutFault)
  const paths = [...(await readProtectedPaths(edges, name)), ...protectedPathsOfRules(own?.rules ?? [])]
  return await findPublicFiles(blocks.get, root, paths)
}
