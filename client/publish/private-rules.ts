// Decrypts the rule files of stored versions for their publishers (content/private-files.ts).
//
// Edges send only the keys. A placeholder names its key by a hash, so no edge can forge a rule.

import type { CID } from 'multiformats/cid'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { fileLimits } from '../../base/io/file.ts'
import { formatCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { cipherAt, keyIdOf, privatePathOfId } from '../../content/private-files.ts'
import { idInPlaceholder } from '../../edge/sites/encrypted-rules.ts'
import { ruleApi } from '../../services/rules/api.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { wayWithGrant } from '../io/as-member.ts'
import { readSiteFile } from '../io/read-blocks-from-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

interface Site {
  readonly chain: OpenChain
  readonly edges: readonly EdgeEndpoint[]
  readonly name: string
}

/** Keys by their ids, so that a command asks once. */
const knownKeys = new WeakMap<OpenChain, Map<string, Uint8Array>>()

/**
 * The result returns the rule files of `roots` in place of their placeholders. It also throws access/denied,
 * function/*, wallet/* and net/unreachable.
 */
export function withPrivateRules(site: Site, get: GetBlock, roots: readonly CID[]): GetBlock {
  return async cid => {
    const block = await get(cid)
    const id = idInPlaceholder(block)
    if (id === undefined) return block
    for (const root of roots) {
      const encrypted = await readSiteFile(get, root, privatePathOfId(id), fileLimits.json)
      if (encrypted !== undefined) return cipherAt(await keyOf(site, root, id)).update(encrypted)
    }
    return block
  }
}

async function keyOf({ chain, edges, name }: Site, root: CID, id: string): Promise<Uint8Array> {
  const known = knownKeys.getOrInsert(chain, new Map())
  const ask = async (at: EdgeEndpoint): Promise<Uint8Array> => {
    const way = await wayWithGrant(chain, at)
    if (way === undefined)
      throw new Fault('access/denied', `the rules of ${name} are encrypted, and no wallet signs for them`, {
        hint: 'Use a wallet or an API token that may publish the site.',
      })
    const call = { authorization: way.authorization, params: { name, root: formatCid(root) } }
    const { keys } = await callEdge(way.edge, ruleApi.fileKeys, call)
    for (const key of keys.map(text => Buffer.from(text, 'base64url'))) known.set(keyIdOf(key), key)
    if (known.has(id)) return known.get(id)!
    throw new Fault('content/missing', `${at.address} lacks the key of the rules of ${name}`)
  }
  return known.get(id) ?? askInTurn(edges, ask, isFault).catch(explainLostKey)
}

/** The last answer is often that of an untrusted edge, which says nothing about the cause. */
function explainLostKey(cause: unknown): never {
  if (!isFault(cause, 'secret/refused') && !isFault(cause, 'function/failed')) throw cause
  const what = 'no edge gives the key of the encrypted rules, as after a sale without a hand-over'
  throw new Fault('content/missing', what, {
    cause,
    hint: 'Check the trusted edges with `inxt trust`. If the key is lost, publish the site again.',
  })
}
