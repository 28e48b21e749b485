// A file with the evidence against an edge: the statement that it signed, and the bytes that it served.

import { Fault } from '../../base/fault.ts'
import { type Statement, servedRoot, statementSigner } from './served-block-statement.ts'

export interface Evidence {
  readonly chainId: number
  /** This is the address of the SlashPolicy. */
  readonly policy: string
  /** This account owns the edge's entry. */
  readonly owner: string
  readonly statement: Statement
  /** It is 0x and 130 hexadecimal digits. */
  readonly signature: string
  readonly bytes: Uint8Array
}

/** Limit for the file; a block has at most 2 MiB. */
export const evidenceBytesMax = 4 * 1024 * 1024
const version = 1
const [word, address] = [/^0x[0-9a-f]{64}$/, /^0x[0-9a-f]{40}$/]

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
  let value: Partial<Omit<Evidence, 'bytes'>> & { version?: unknown; bytes?: unknown }
  try {
    value = JSON.parse(text) ?? {}
  } catch {
    return refuse('is not JSON')
  }
  const { chainId = -1, policy = '', owner = '', signature = '', bytes: encoded } = value
  const {
    peerKey = '',
    digest = '',
    root = '',
    entry = -1,
    length = -1,
    servedAt = -1,
  } = value.statement ?? {}
  const isValid =
    value.version === version &&
    [chainId, entry, length, servedAt].every(number => Number.isSafeInteger(number) && number >= 0) &&
    [peerKey, digest, root].every(text => word.test(text)) &&
    [policy, owner].every(text => address.test(text)) &&
    typeof encoded === 'string'
  if (!isValid) return refuse('is no evidence against an edge')
  const bytes = new Uint8Array(Buffer.from(encoded, 'base64'))
  const statement = { peerKey, entry, digest, length, root, servedAt }
  const served = servedRoot(bytes)
  if (served.root !== root || bytes.length !== length)
    return refuse('is damaged: the signed bytes are others')
  if (served.digest === digest) return refuse('proves nothing: the served bytes are the requested block')
  if (statementSigner(statement, { chainId, policy }, signature) === undefined)
    return refuse('has no valid signature')
  return { chainId, policy, owner, statement, signature, bytes }
}
