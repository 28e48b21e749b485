// Finds the files that a rule protects at the site's hosts, but that anybody can read by their CID. Only an open
// network has such files.

import type { CID } from 'multiformats/cid'
import { asFault, Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { retry } from '../../base/io/poll.ts'
import { formatCid, isRawCid } from '../../content/dag/cid.ts'
import { decodeNode } from '../../content/dag/decode-node.ts'
import { listDirectory } from '../../content/dag/list-directory.ts'
import { type GetBlock, resolvePath } from '../../content/dag/resolve-path.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { parsePattern } from '../../edge/sites/path-pattern.ts'
import { type ProtectedPaths, protectedFilesOf } from '../../edge/sites/protected-paths.ts'
import { ruleApi } from '../../services/rules/api.ts'
import { liveEdges } from '../edges/status.ts'
import { isEncrypted } from '../encryption/keep-encrypted.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { encryptedPath } from '../publish/internal-paths.ts'
import { staysPublic } from '../publish/seal-private-files.ts'

const shownMax = 3
const entriesMax = 1_000_000
const timeoutMs = 5000
/** Time for an edge that has just started to fetch the rules. */
const awaitRules = { withinMs: 15_000, pauseMs: 500 }

const isPattern = (path: string): boolean => typeof parsePattern(path) !== 'string'

/** Joins the answers of all edges, so that none can make a file public. Faults: net/*, edge/failed. */
export async function readProtectedPaths(
  edges: readonly NetworkEdge[],
  name: string,
): Promise<ProtectedPaths[]> {
  const live = await liveEdges({ edges })
  const call = { params: { name }, timeoutMs }
  const ask = async () => {
    const asked = live.map(edge => callEdge(edge, ruleApi.protectedPaths, call).catch(asFault))
    const outcomes = await Promise.all(asked)
    const answers = outcomes.flatMap(one => (isFault(one) ? [] : one))
    if (answers.length > 0) return answers
    throw new Fault('net/unreachable', `no edge has said which files of ${name} are protected`, {
      hint: 'Try again in a few seconds.',
    })
  }
  const answers = await retry(awaitRules, ask, isFault)
  const all = answers
    .flatMap(({ rules }) => rules)
    .filter(({ paths, except = [] }) => [...paths, ...except].every(isPattern))
  return [...new Map(all.map(one => [JSON.stringify(one), one])).values()]
}

/** Names the first files, or returns undefined if there is none. Throws the Faults of `get`. */
export async function findPublicFiles(
  get: GetBlock,
  root: CID,
  paths: readonly ProtectedPaths[],
): Promise<string | undefined> {
  const has = async (path: string): Promise<boolean> => (await resolvePath(get, root, path)).kind === 'file'
  if (paths.length === 0 || (await has(applicationFile)) || (await isEncrypted(root, get))) return undefined
  const hasFunctions = await has(optionsFile)
  const files = protectedFilesOf(paths)
  const found: string[] = []
  const visit = async (path: string, cid: CID): Promise<void> => {
    const isFile = isRawCid(formatCid(cid)) || /file|symlink/.test(decodeNode(cid, await get(cid)).kind)
    if (isFile) {
      if (files.has(path || 'index.html') && !encryptedPath.test(path)) found.push(`/${path}`)
      return
    }
    for await (const entry of listDirectory(get, cid, { entriesMax })) {
      const below = path === '' ? entry.name : `${path}/${entry.name}`
      if (found.length > shownMax) return
      if (!staysPublic(below, hasFunctions) && (files.has(below) || files.mayBeIn(below)))
        await visit(below, entry.cid)
    }
  }
  await visit('', root)
  if (found.length === 0) return undefined
  return found.slice(0, shownMax).join(', ') + (found.length > shownMax ? ' and more' : '')
}
