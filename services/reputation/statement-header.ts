// The field `Inxt-Statement` of a response: what an edge signs about the block in it. The recipient knows the rest of
// the statement (registry-contract/proofs/served-block-statement.ts).

import type { Statement } from '../../registry-contract/proofs/served-block-statement.ts'

export interface SignedRoot extends Pick<Statement, 'entry' | 'root' | 'servedAt'> {
  readonly signature: string
}

const pattern = /^entry=(\d{1,15}); at=(\d{1,12}); root=(0x[0-9a-f]{64}); signature=(0x[0-9a-f]{130})$/

export function writeStatement({ entry, servedAt, root, signature }: SignedRoot): string {
  return `entry=${entry}; at=${servedAt}; root=${root}; signature=${signature}`
}

/** Returns undefined for a malformed header. */
export function readStatement(text: string): SignedRoot | undefined {
  const [, entry, servedAt, root, signature] = pattern.exec(text) ?? []
  if (signature === undefined) return undefined
  return { entry: Number(entry), servedAt: Number(servedAt), root: root!, signature }
}
