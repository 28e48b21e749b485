// Interfaces that the HTTP ingress needs; the daemon implements them.
//
// Sites map a name to its content, Content delivers that content, and Routes are the edge's own interface. Looking up a
// site is synchronous, from a snapshot of the registry, so a host name never makes a request wait.

import type { RouteDefinition } from '../base/api/route.ts'
import type { BodyPart } from '../base/file-part.ts'
import type { OriginAnswer, OriginRequest } from './proxy/origin-messages.ts'
import type { PackedRules } from './rules/packed-rules.ts'
import type { Field, Handler, IngressRequest, Source, Tunnel } from './semantics/message.ts'

interface ServedVersion {
  readonly root: string
  readonly sequence: number
}

export interface Sites {
  /**
   * The content of a registry label; 'unknown' for a label without an owner, 'empty' for one without content, 'unpaid'
   * for one whose owner owes this edge too much, 'denied' for one that the operator refuses.
   */
  find(label: string): ServedVersion | 'unknown' | 'empty' | 'unpaid' | 'denied'
  unpaidCause?(label: string): string | undefined
  /** Whether names or their first versions may be missing, so that none may be denied. */
  isStale?(): boolean
  /** The rules of a site that `find` knows, as the same object until they change. 'unknown' closes the site. */
  readonly rulesOf?: (label: string) => PackedRules | 'unknown' | undefined
  /** Whether the operator refuses this path of a site. `segments` are decoded. */
  refusesPath?(label: string, root: string, segments: readonly string[]): boolean
  refusesHost?(label: string, host: string, segments: readonly string[]): boolean
  /** Returns a promise for a moment after a publication, while this edge fetches the root of the new version. */
  pending?(label: string): Promise<void> | undefined
  /** The preview or kept version that the first label of a host names (sites/version-hosts.ts). */
  findVersion?(hostLabel: string): Site | undefined | Promise<Site | undefined>
  /** The hashed code that publications before `root` have removed: the folders that have it, the newest first. */
  earlierCode?(
    label: string,
    root: string,
  ): { readonly root: string; readonly days: readonly number[] } | undefined
  /** The versions before `root` whose hashed code `earlierCode` may lack, the newest first. */
  earlierRoots?(label: string, root: string): readonly string[]
  /** Whether one of `earlierRoots` may use the secrets of the site. Without this function, all may. */
  mayRun?(label: string, root: string): Promise<boolean>
  /** Whether one that may not run still answers with its plain files, because its publisher has left a team. */
  keepsFiles?(label: string, root: string): boolean | Promise<boolean>
  /** Whether a preview must reach nothing of the live site, because its maker may publish only previews. */
  isIsolated?(label: string, root: string): boolean | Promise<boolean>
  /** The label that an external domain is bound to; `host` is lower case, without port or final dot. */
  labelOfDomain?(host: string): string | undefined
}

/** What a network keeps from unauthenticated clients: earlier versions, and in a team also previews. */
export interface Privacy {
  isTeam(): boolean
  /**
   * Says who may open `<hostLabel>.ipfs.<suffix>`. A version is 'linked' if one of the tokens is valid, and 'inside'
   * for a request that needs none. Faults: net/limited, chain/unreachable.
   */
  accessTo(
    hostLabel: string,
    tokens: readonly string[],
    request: Pick<IngressRequest, 'client' | 'isFromTeam'>,
  ): Promise<'open' | 'linked' | 'inside' | 'needs link' | 'withheld' | 'unknown'>
}

export type Resolved =
  | { readonly kind: 'file'; readonly cid: string; readonly sizeBytes: number; readonly mediaType?: string }
  | { readonly kind: 'directory'; readonly cid: string }
  | { readonly kind: 'missing' }

export interface BlockRequester {
  /** The client's address. */
  readonly client: string
  readonly signal: AbortSignal
}

export interface Content {
  /** `path` is the decoded segments joined by '/', or '' for the root itself. Faults: content/*, net/unreachable. */
  resolve(root: string, path: string, signal: AbortSignal): Promise<Resolved>
  /** Returns what `resolve` does if that needs no waiting, else undefined. A wrapper of one must wrap both. */
  resolveNow?(root: string, path: string): Resolved | undefined
  /**
   * Bytes [start, end) of a file. Throws Fault 'content/missing' at any point if no provider is left. `onSource` is
   * called before the first chunk if the source of the bytes is known.
   */
  read(
    root: string,
    cid: string,
    range: { readonly start: number; readonly end: number },
    signal: AbortSignal,
    onSource?: (source: Source) => void,
  ): AsyncIterable<Uint8Array>
  /** Returns a whole file if memory has it in one piece, as the body of one response (`lendBytes`). */
  inMemory?(cid: string): Uint8Array | undefined
  /** Like `inMemory`, if the disk has the file in one piece and delivers it without waiting. */
  fromDisk?(root: string, cid: string): Uint8Array | undefined
  /** Returns what `read` returns, but may return a stored file in place of its bytes. */
  readonly readParts?: (...args: Parameters<Content['read']>) => AsyncIterable<BodyPart>
  /**
   * One block. `cid` is version 1 in base32. Reads from this machine only, unless another edge names the root of a
   * site in `Inxt-Root` (`site`) and this edge is responsible for that root: then it fetches the block until
   * `asker.signal` aborts, and throws the signal's reason.
   */
  block(cid: string, site?: string, asker?: BlockRequester): Promise<Uint8Array | undefined>
}

type Secrets = { readonly values: Readonly<Record<string, string>> }

/** Returns the secrets that the owner of a site has set, synchronously if they are known. Throws Faults. */
export type SecretsOf = (label: string) => Secrets | Promise<Secrets>

export interface Site {
  readonly label: string
  readonly root: string
  readonly sequence: number
  /** The functions of a preview have secrets and values of their own. */
  readonly isPreview?: boolean | undefined
  /** First label of the host of a preview's branch. */
  readonly branchLabel?: string
}

export type FunctionVersion = Omit<Site, 'sequence' | 'branchLabel'>

/** Programs of sites that answer requests. */
export interface SiteFunctions {
  /** Called once with the pipeline, which answers the requests of functions for files of their site. */
  connect(pipeline: Handler): void
  /**
   * The functions of a version; undefined if it has none. Synchronous if that is known, because every request asks.
   * Faults of reading files.
   */
  find(
    site: FunctionVersion,
    request: { readonly signal: AbortSignal },
  ): FunctionTable | undefined | Promise<FunctionTable | undefined>
  /** `route` is that of the match. Faults function/*; rejects with the reason of the signal. */
  request(site: FunctionVersion, route: string, request: OriginRequest): Promise<OriginAnswer>
}

export interface FunctionTable {
  /**
   * The function for a decoded path; 'source' for the files of the functions themselves. `guardsFiles` is true if
   * a middleware runs there and the files behind it are not encrypted.
   */
  match(
    segments: readonly string[],
    hasFinalSlash?: boolean,
  ): { readonly route: string; readonly guardsFiles?: boolean } | 'source' | undefined
  /** Whether a function answers what the site has no file for. */
  readonly answersRest: boolean
}

export interface RouteRequest {
  /** Decoded values of the `<name>` segments of the pattern. */
  readonly params: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  readonly fields: readonly Field[]
  /** Throws Fault 'bytes/too-large' after `bytesMax` bytes. */
  readonly body: AsyncIterable<Uint8Array>
  readonly client: string
  /** Whether the request came over TLS. */
  readonly secure?: boolean | undefined
  /** The key of the client, if the request came over the encrypted channel. */
  readonly peer?: string | undefined
  /** Milliseconds since the Unix epoch. */
  readonly receivedAt: number
  readonly signal: AbortSignal
}

/** The response of a plain-text protocol that has errors of its own. */
export interface TextAnswer {
  readonly status: number
  readonly text: string
  readonly fields?: readonly Field[]
}

/**
 * `encoded` is for JSON that is sent more than once, `stream` for other content of the media type `type`. `tunnel`
 * takes the connection over, for a request with `Upgrade: <protocol>`.
 */
export type RouteAnswer = { readonly status: number } & (
  | TextAnswer
  | { readonly json: unknown }
  | { readonly encoded: Uint8Array }
  | { readonly type: string; readonly stream: AsyncIterable<Uint8Array> }
  | { readonly protocol: string; readonly tunnel: Tunnel }
)

/** `serve` (serve-route.ts) creates a route from its row in the API table. */
export interface Route {
  readonly definition: RouteDefinition
  answer(request: RouteRequest): Promise<RouteAnswer>
}

/** Keyed by method and path, such as 'GET /inxt/holders/<cid>'. */
export type Routes = Readonly<Record<string, Route>>
