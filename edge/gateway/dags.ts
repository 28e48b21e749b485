// The DAG interface that the gateway needs, and the operator's restrictions.
//
// Only locally stored blocks are served. A gateway that fetches for unauthenticated clients would be an open relay, and
// two edges without a block would ask each other forever (specification, "Recursion").

import type { Content } from '../dependencies.ts'
import type { IngressRequest } from '../semantics/message.ts'

/** Content under a hash never changes: 48 weeks, as the specification recommends. */
export const immutableForever = `public, max-age=${48 * 7 * 24 * 3600}, immutable`

/** Part of the DAG at the end of the path: its first block, one file or listing, or everything. */
export type Scope = 'block' | 'entity' | 'all'

export interface CarShape {
  readonly scope: Scope
  /** First and last byte of a file, both included; negative values count from the end, undefined is the end. */
  readonly bytes?: { readonly first: number; readonly last: number | undefined }
  /** Whether a block is repeated each time the traversal meets it. */
  readonly duplicates: boolean
}

export interface Terminus {
  /** Canonical CIDs of the root and of each path segment; at least one. */
  readonly roots: readonly string[]
  /** Undefined for folders and symlinks. */
  readonly sizeBytes: number | undefined
  /** A block that is not UnixFS: it is served as it is, and its links are unknown. */
  readonly isOpaque?: boolean
}

/** Roots are canonical CIDs; paths are decoded segments joined by '/', or '' for the root itself. */
export interface Dags {
  /**
   * Undefined if the path does not exist. Faults: 'content/missing' for a block that is not stored here,
   * 'content/unsupported' for a DAG without paths, 'bytes/malformed'.
   */
  find(root: string, path: string): Promise<Terminus | undefined>
  /**
   * A CAR in depth-first order: the blocks along the path, then those of `shape`. The same Faults may occur within
   * the stream.
   */
  car(root: string, path: string, shape: CarShape): AsyncIterable<Uint8Array>
}

export interface GatewayOptions {
  /** Without this, the gateway serves only complete blocks by their own CID. */
  readonly dags?: Dags
  /**
   * Whether web pages of this root (a canonical CID) are served under `<cid>.ipfs.<suffix>`; without it no pages are
   * served by CID.
   */
  readonly isServed?: (root: string) => boolean | Promise<boolean>
  /** Returns the sources for a caller who may not read every block. They throw Fault access/denied for the others. */
  readonly limitedFor?: (
    request: IngressRequest,
  ) => { readonly dags: Dags; readonly content: Pick<Content, 'block'> } | undefined
  /** Content that the operator refuses to serve: 'gone' is answered with 410, 'legal' with 451. */
  readonly denied?: (cid: string, path?: string) => 'gone' | 'legal' | undefined
  /**
   * Signs a block for an edge that requests it with `Inxt-Sign`; the result is sent as `Inxt-Statement`. Undefined if
   * this edge signs nothing now.
   */
  readonly sign?: (cid: string, block: Uint8Array) => Promise<string | undefined>
}
