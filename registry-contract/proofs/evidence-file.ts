// A file with the evidence against an edge: the statement that it signed, and the bytes that it served.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { hex, wholeNumber } from '../../base/schema.ts'
import { type Statement, servedRoot, statementSigner } from './served-block-statement.ts'

export interface Evidence {
  readonly chainId: number
  /** Address of the SlashPolicy. */
  readonly policy: string
  /** Account that owns the edge's entry. */
  readonly owner: string
  readonly statement: Statement
  /** 0x and 130 hexadecimal digits. */
  readonly signature: string
  readonly bytes: Uint8Array
}

/** Limit for the file; a block has at most 2 MiB. */
export const evidenceBytesMax = 4 * 1024 * 1024
const version = 1

const evidenceFile = v.object({
  version: v.literal(version),
  chainId: wholeNumber,
  policy: hex(20),
  owner: hex(20),
  statement: v.object({
    peerKey: hex(32),
    entry: wholeNumber,
    digest: hex(32),
    length: wholeNumber,
    root: hex(32),
    servedAt: wholeNumber,
  }),
  signature: v.fallback(v.string(), ''),
  bytes: v.string(),
})

export function writeEvidence({ bytes, ...evidence }: Evidence): string {
  return JSON.stringify({ version, ...evidence, bytes: Buffer.from(bytes).toString('base64') }, null, 2)
}

/** Throws Fault `input/invalid` with the reason, also if the evidence proves nothing. */
export function readEvidence(text: string, file: string): Evidence {
  const refuse = (what: string): never => {
    throw new Fault('input/invalid', `${file} ${what}`, {
      hint: 'An edge writes such files to the folder `evidence` when another one sends wrong data.',
    })
  }
  const json = v.safeParse(v.pipe(v.string(), v.parseJson()), text)
  if (!json.success) return refuse('is not JSON')
  const { success, output } = v.safeParse(evidenceFile, json.output)
  if (!success) return refuse('is not evidence against an edge')
  const { chainId, policy, owner, statement, signature } = output
  const { root, length, digest } = statement
  const bytes = new Uint8Array(Buffer.from(output.bytes, 'base64'))
  const served = servedRoot(bytes)
  if (served.root !== root || bytes.length !== length) return refuse('is damaged: the signed bytes differ')
  if (served.digest === digest) return refuse('proves nothing: the served bytes are the requested block')
  if (statementSigner(statement, { chainId, policy }, signature) === undefined)
    return refuse('has no valid signature')
  return { chainId, policy, owner, statement, signature, bytes }
}
