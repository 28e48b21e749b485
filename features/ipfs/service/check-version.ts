// Refuses a version from IPFS that `inxt publish` would refuse. Nobody confirms such a version before it goes live, and
// an edge can neither leave a file out nor correct it.

import { buffer } from 'node:stream/consumers'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../../base/fault.ts'
import { fileLimits } from '../../../base/io/file.ts'
import type { Block } from '../../../content/dag/block.ts'
import { decodeNode } from '../../../content/dag/decode-node.ts'
import { readFile } from '../../../content/dag/read-file.ts'
import { type GetBlock, resolvePath } from '../../../content/dag/resolve-path.ts'
import { labelLength } from '../../../content/dag/sharded-directory.ts'
import { isSecretName } from '../../../content/io/excluded-files.ts'
import { type RuleFile, readRules, ruleFiles } from '../../../edge/sites/rule-files.ts'
import { parseEdgePolicy, policyBytesMax, policyFile } from '../../../resolver/selection/edge-policy.ts'

/** Call this before a block is stored or its links are followed: edges serve every stored block by its CID. */
export function refuseSecrets({ cid, bytes }: Block): void {
  const node = decodeNode(cid, bytes)
  const nameStart = node.kind === 'shard' ? labelLength(node.fanout) : 0
  const secret = node.links.map(({ name }) => name.slice(nameStart)).find(isSecretName)
  if (secret === undefined) return
  throw new Fault(
    'publish/discloses',
    `the version contains ${secret.slice(0, 80)}, and such files usually hold secrets: add the site to IPFS without it`,
  )
}

/** An edge would ignore a rule file with an error. Faults: config/invalid, and those of `get`. */
export async function requireValidRules(get: GetBlock, root: CID): Promise<void> {
  const read = async (name: string): Promise<Buffer | undefined> => {
    const found = await resolvePath(get, root, name)
    return found.kind === 'file' ? buffer(readFile({ get, cid: found.cid, end: fileLimits.json })) : undefined
  }
  const files: Partial<Record<RuleFile, Uint8Array>> = {}
  for (const name of ruleFiles) {
    const bytes = await read(name)
    if (bytes?.length) files[name] = bytes
  }
  const [error] = readRules(files).errors
  if (error !== undefined)
    throw new Fault('config/invalid', `${error.file}${error.line ? `:${error.line}` : ''}: ${error.what}`)
  const policy = (await read(policyFile)) ?? ''
  if (policy.length > policyBytesMax)
    throw new Fault('config/invalid', `${policyFile}: the file has more than ${policyBytesMax} bytes`)
  parseEdgePolicy(`${policy}`)
}
