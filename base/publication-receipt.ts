// A receipt: an edge's signed statement which version of a site it serves, and at which block it read that.
//
// The signature is by the key under which the edge is registered on chain, so that a receipt can be checked later
// without the edge. It is over a text with one fact a line, whose first line states the purpose.

export interface Receipt {
  readonly chainId: number
  /** The host is the name of the site with its suffix. */
  readonly host: string
  /** The root is the CID of the version. */
  readonly root: string
  /** This numbers the name's last change. */
  readonly sequence: number
  /** This is the newest block that the edge had read. */
  readonly block: { readonly number: number; readonly hash: string }
  /** If it is false, the edge fetches files from edges that store the whole version. */
  readonly storesAll: boolean
  /** The time is by the edge's clock, in milliseconds since the epoch. */
  readonly signedAt: number
  /** The edge's Ed25519 public key is written as 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  /** It is written as 0x and 128 hexadecimal digits. */
  readonly signature: string
}

export function receiptText(receipt: Omit<Receipt, 'signature'>): string {
  const { chainId, host, root, sequence, block, storesAll, signedAt, peerKey } = receipt
  return [
    'INXT receipt',
    `chain: ${chainId}`,
    `site: ${host}`,
    `version: ${root}`,
    `change: ${sequence}`,
    `block: ${block.number} ${block.hash}`,
    `stores all: ${storesAll ? 'yes' : 'no'}`,
    `signed: ${new Date(signedAt).toISOString()}`,
    `edge: ${peerKey}`,
  ].join('\n')
}
