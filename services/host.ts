// The interface between an edge and its services. A service is a function that takes a `Host` and returns a `Service`.
// daemon/create-host.ts implements the `Host`, and daemon/services.ts lists the services.
//
// A `Host` knows the zones and certificates, which depend on payments, discovery and domains. So these three services
// start earlier, and take a `BaseHost`.

import type { Duplex } from 'node:stream'
import type { CID } from 'multiformats/cid'
import type { ProblemKind } from '../base/api/edge.ts'
import type { ClockHistory } from '../base/clock-history.ts'
import type { Fault } from '../base/fault.ts'
import type { Clock } from '../base/io/clock.ts'
import type { DamagedFiles } from '../base/io/damaged-files.ts'
import type { Log } from '../base/io/log.ts'
import type { StateCodec, StateFile } from '../base/io/state-file.ts'
import type { Link } from '../base/io/threads/link.ts'
import type { ThreadGroup } from '../base/io/threads/thread-group.ts'
import type { LimitReports } from '../base/limits/limit-monitor.ts'
import type { Meter } from '../base/meter.ts'
import type { Random } from '../base/random.ts'
import type { Settings } from '../config/all-settings.ts'
import type { ObjectLists } from '../content/io/object-lists.ts'
import type { ReferenceHolders } from '../content/io/reference-holders.ts'
import type { DagOptions } from '../content/ipfs/io/ipfs-client.ts'
import type {
  Content,
  FunctionVersion,
  Routes,
  SecretsOf,
  SiteFunctions,
  Sites,
} from '../edge/dependencies.ts'
import type { OriginRules } from '../edge/io/origin/origin-rules.ts'
import type { FindTunnelledService } from '../edge/pipeline/tunnelled-service.ts'
import type { Origin, OriginAnswer, OriginRequest } from '../edge/proxy/origin-messages.ts'
import type { OtherEdges, SavedResponses } from '../edge/proxy/other-edges.ts'
import type { Handler } from '../edge/semantics/message.ts'
import type { CallerCheck, Permit } from '../edge/serve-route.ts'
import type { Certificates } from '../edge/tls/certificate-source.ts'
import type { Draw } from '../overlay/daily-draw.ts'
import type { PeerChannel } from '../overlay/io/peer-channel.ts'
import type { PeerId } from '../overlay/peer-id.ts'
import type { Records } from '../overlay/records/records.ts'
import type { Sign } from '../overlay/signature.ts'
import type { Registry } from '../registry-contract/names/registry.ts'
import type { EdgeEntry } from '../registry-contract/names/registry-state.ts'
import type { Action } from '../registry-contract/names/rights.ts'
import type { Team } from '../registry-contract/names/team.ts'
import type { KeyScope } from '../registry-contract/names/team-change.ts'
import type { Grant } from '../registry-contract/signed/upload-grant.ts'
import type { Respond } from '../resolver/authoritative/responder.ts'
import type { ClientPrefix } from '../resolver/selection/client-subnet.ts'
import type { Names } from '../resolver/zone/registered-names.ts'
import type { Zone } from '../resolver/zone/zone.ts'
import type { Program } from './function-files/load-program.ts'
import type { AcceptClient } from './io/accept-client.ts'
import type { MigrationTarget } from './key-value/apply-migrations.ts'
import type { StoreReplicas } from './monitoring/isolation.ts'
import type { ProcessMemory } from './process-memory.ts'
import type { SiteLogs } from './site-logs.ts'
import type { StatementExchange } from './statement-exchange.ts'
import type { Tenures } from './tenures.ts'
import type { UsageLog } from './usage/api/usage.ts'

/** What an edge offers its services as soon as it has joined the network. */
export interface BaseHost {
  /** SIGHUP changes the reloadable settings. Read them where they are used, or subscribe with `onReload`. */
  readonly settings: Settings
  onReload(apply: () => void): void
  /** Identifies the network in signed messages. */
  readonly networkId: string
  /** Whether all edges and names belong to one team. */
  readonly isPrivateNetwork: boolean
  /** The edge's data folder. */
  readonly folder: string
  /** Damaged files of the folder. A service refuses what depends on them. */
  readonly damage: DamagedFiles
  /** Behind address translation, the announced addresses differ from those at which the edge listens. */
  readonly addresses: { readonly announced: readonly string[]; readonly listening: readonly string[] }
  readonly log: Log
  readonly meter: Meter
  /** Tells the operator of limits that are nearly used up or refuse requests. */
  readonly limits: LimitReports
  /** Replaces the findings of a problem that `inxt doctor` and notifications show. An empty list ends it. */
  setProblem(kind: ProblemKind, findings: readonly Record<'subject' | 'cause' | 'hint', string>[]): void
  /** Returns why the last test write to the data folder failed. */
  diskFault(): Fault | undefined
  readonly usage: UsageLog
  /** Admission control for child processes. */
  readonly memory: ProcessMemory
  /** Monotonic clock, for timeouts and intervals. */
  readonly clock: Clock
  /** Returns the system time in ms since the epoch, for dates that other machines read. */
  date(): number
  /** The measure of age for whatever is deleted by age, because `date` may jump. */
  readonly clockHistory: ClockHistory
  /** False while other edges disagree with `date`, or have not confirmed it since the clock was set. */
  isClockRight(): boolean
  /**
   * Whether this edge was restored from a backup, and has not replaced its original yet (docs/design/backups.md).
   * Background work with effects outside the edge must wait until then.
   */
  mayBeTestRestore(): boolean
  readonly random: Random
  /** Unwound when the edge stops. */
  readonly stack: AsyncDisposableStack
  /** An edge that shuts down waits for `action` before it tells the others. It gives up when the signal aborts. */
  beforeLeaving(action: (signal: AbortSignal) => Promise<void>): void
  /** Repeats `task` until the edge stops, as `startInterval` does. An error is logged as "`what` failed". */
  every(intervalMs: number | (() => number), what: string, task: () => Promise<void>): void
  /** Opens the file `name` in the data folder. */
  openStateFile<T>(name: string, codec: StateCodec<T>): Promise<StateFile<T>>
  readonly registry: Pick<Registry, 'claims' | 'edges' | 'labelOf' | 'lookup' | 'names'>
  team(): Team
  readonly sites: RegisteredSites
  /** A service opens its kind of signed statements here. The edge stores them and shares them with the others. */
  readonly statements: Pick<StatementExchange, 'open'>
  readonly peers: Peers
  readonly access: Access
}

export interface Host extends BaseHost {
  readonly sites: HostedSites
  readonly content: HostedContent
  /** A service stores the data of a site under `tenures.keyOf(label)`, never under the label. */
  readonly tenures: Tenures
  /** Checks the caller of a route for publishers: pass it to `serve`. */
  readonly publishers: CallerCheck<'publisher', Publisher>
  readonly origins: OriginRules
  readonly siteRules: {
    /** Whether the content of a site may be reached only through its rules. */
    isRestricted(label: string): boolean
    readonly of: Required<Sites>['rulesOf']
    /** Called for a new password rule, whose secret may be newer than the cached ones. */
    onPassword: (label: string) => Promise<unknown>
  }
  /** Returns the two letters of the country of a visitor's address, if they are known. */
  countryOfClient(address: string): string | undefined
  /** Undefined if HTTPS is off. */
  readonly certificates: Certificates | undefined
}

/** What a service adds to an edge. Each route and each other member belongs to one service (combine-services.ts). */
export interface Service {
  readonly routes?: Routes
  readonly siteSecrets?: SharedPart & {
    readonly of: SecretsOf
    /** Returns content that also has the private files of sites, for their functions and for admitted visitors. */
    withGuardedFiles(content: Content): Content
  }
  readonly functions?: FunctionService
  readonly smokeTest?: Pick<SiteFunctions, 'connect'>
  readonly application?: OpenApplication & SharedPart
  readonly proxy?: OtherEdges & {
    /** Called once with the request pipeline, which serves the edges that use this one as their shield. */
    connect(pipeline: Handler): void
    /** Called once, after `onPurge`. */
    resume(saved: SavedResponses): void
    share(group: ThreadGroup): void
  }
  readonly requestLog?: SharedPart
  readonly acceptClient?: AcceptClient
  /** Reads a rule file of an encrypted version. */
  readonly decryptRuleFile?: (
    site: string,
    root: string,
    path: string,
    signal: AbortSignal,
  ) => Promise<Uint8Array | undefined>
  readonly stores?: {
    /** Returns the live edge that leads a site's stores, also while they sleep. Asks no other edge. */
    readonly homeOf: (label: string) => string | undefined
    readonly erase: (space: string) => void
    /** Returns the live databases and the log of a site. */
    readonly targetOf: (label: string) => Promise<MigrationTarget>
  }
  /** Returns the replicas of each store that this edge knows. */
  readonly storeReplicas?: () => readonly StoreReplicas[]
  readonly tunnels?: {
    readonly find: FindTunnelledService
    /** Returns the hosts that `find` may know. */
    readonly hosts: () => readonly string[]
    /** Returns the site that pays for the traffic of a host. */
    readonly siteOf: (host: string) => string | undefined
    /** Returns the addresses of the edges that carry a host. Only they get its certificate. */
    readonly addressesOf: (host: string) => readonly string[]
  }
  /** Opens a connection to the origin `tunnel:NAME` of a site. `host` is `NAME.SITE`. Fault net/unreachable. */
  readonly connectTunnel?: ((host: string) => Promise<Duplex>) | undefined
  readonly dns?: {
    /** Finds the records below a site that has no zone of its own. */
    readonly records: NonNullable<Names['service']>
    /** Adds zones to those of the edge. Both functions return the same array until a zone changes. */
    withZones(
      zones: () => readonly Zone[],
      names: Names,
      labelOf: HostedSites['labelOf'],
    ): () => readonly Zone[]
    /** Sees the queries that reach the main thread, among them all dynamic updates. */
    wrap(respond: Respond): Respond
  }
}

/** What an edge offers the part of a service that runs in a worker. */
export interface WorkerHost extends Pick<BaseHost, 'settings' | 'log' | 'meter' | 'stack'> {
  readonly link: Link
  readonly threadCount: () => number
  /** Registers a function that sends the part's counters to the main thread. */
  readonly onReport: (report: () => void) => void
}

interface SharedPart {
  /** Serves the requests that this service's code in the workers sends to the main thread. */
  share(group: ThreadGroup): void
}

export interface FunctionService extends SiteFunctions, SharedPart {
  /** With `isOnlyHere`, the request is not passed on to another edge. */
  request(
    site: FunctionVersion,
    route: string,
    request: OriginRequest,
    options?: { readonly isOnlyHere: boolean },
  ): Promise<OriginAnswer>
  /** Returns the program of a version, including its private code and options. Faults: function/*. */
  programOf(version: FunctionVersion): Promise<Program>
  /** Ends all processes after their background work, for which they may need the workers. */
  drain(): Promise<void>
}

/** Opens the origin that a rule such as `/api/* app:myapp` names. */
export type OpenApplication = (rule: ApplicationRule) => Origin & { close(): Promise<void> }

export interface ApplicationRule {
  /** Text after `app:` in the rule. */
  readonly target: string
  /** Site that the rule belongs to. */
  readonly site: string
  readonly http2: boolean
}

/** Describes the registered names. Addresses are in lower case, and an expired name counts as unregistered. */
export interface RegisteredSites {
  /** The owner may have no rights, so check signatures with `may` or `Access.require`. */
  ownerOf(label: string): string | undefined
  /** Returns the owner, after those from whom it inherited the name. What they signed as owners still counts. */
  ownersOf(label: string): readonly string[] | undefined
  /** Whether a key may do this for a name now. A deploy key has no scopes here. */
  may(key: string | undefined, action: Action, label: string): boolean
  /** Whether the key has ever had a right for the name. If so, its statements count once another edge stores them. */
  hasEverActed(key: string | undefined, label: string, scope?: KeyScope): boolean
  /** Whether two names have the same team, or else the same owner. */
  belongTogether(first: string, second: string): boolean
  /** Returns the CID of the published version. */
  rootOf(label: string): string | undefined
  /** Reads the history of a name from the chain. Faults: chain/*. */
  lastChangeOf(label: string): Promise<ContentChange>
  /** Calls `action` with the names whose entry on chain has changed. */
  onChange(action: (labels: Iterable<string>) => void): void
}

/** The newest change of a name's content. */
export interface ContentChange {
  /** Undefined if the name has no content, or follows a source. */
  readonly root: string | undefined
  /** Block time, in ms since the epoch; 0 if it is unknown. */
  readonly at: number
  /** Whether the name has had this content before, as after a rollback. */
  readonly isReturn: boolean
  /** Last version before this one. */
  readonly previousRoot: string | undefined
}

/** Adds what follows from zones, domains and payments. */
export interface HostedSites extends RegisteredSites {
  /** Returns the site of a host below the suffix, of one of its versions, or of a bound domain. */
  labelOf(host: string): string | undefined
  /** Whether the owner of a name owes this edge too much. */
  isUnpaid(label: string): boolean
  /** Whether a preview comes from an account that could not make it live. */
  isIsolated(label: string, root: string): boolean
  /** Returns the live edges that the site trusts, and its zone admits. None while that zone or the owner is unknown. */
  edgesOf(label: string): readonly Peer[]
  /** Works like `edgesOf`, but includes the edges that are not alive, so all edges agree on the result. */
  registeredEdgesOf(label: string): readonly Peer[]
  /** Returns the edges that may hold the secrets of a site: those of `edgesOf` that also meet its `_edges` file. */
  trustedEdgesOf(label: string): readonly Peer[]
  /** Works like `trustedEdgesOf`, but includes the other edges if they may serve the site, as for public files. */
  servingEdgesOf(label: string): readonly Peer[]
  /** Whether an `_edges` file, or an edge's withdrawal from the site, limits `trustedEdgesOf`. */
  restrictsEdges(label: string): boolean
  /** Fetches a block of the version `root`, from other edges if necessary. Faults: content/*, net/unreachable. */
  getBlock(cid: CID, root: CID, signal?: AbortSignal): Promise<Uint8Array>
  /** Holds the output of functions and applications by tenure, for `inxt logs`. */
  readonly logs: SiteLogs
  /** Calls `action` when a site's zone or list of trusted edges was replaced, with the former result of `edgesOf`. */
  onZoneReplaced(action: (label: string, formerEdges: readonly Peer[]) => void): void
  /** Calls `action` when a new version has or drops an `_edges` file, which may change `trustedEdgesOf`. */
  onPolicyReplaced(action: () => void): void
  /** Returns the same object until any zone changes. */
  zonesVersion(): object
}

/** The versions that the edge stores, and those of sites whose contenthash names a source to follow. */
export interface HostedContent {
  /** Stores the blocks of the objects of sites. */
  readonly objects: ObjectLists
  readonly referenceHolders: Pick<ReferenceHolders, 'add'>
  /** Returns the ENS name, domain or IPNS key that a site follows. */
  sourceOf(label: string): string | undefined
  /** Reads all names of the registry. */
  followingSites(): Iterable<string>
  followedRoot(label: string, source: string): string | undefined
  /** Sets the version that the edge serves while the site follows the source. */
  setFollowedRoot(label: string, source: string, root: string | undefined): void
  /** Returns the live edges that store all of a root, the nearest first. */
  holdersOf(root: string): Promise<readonly Peer[]>
  /** Returns the holders of a site, or else this edge if it has the block. It is cheap for unknown CIDs. */
  providersOf(cid: CID): Promise<readonly Peer[]>
  /** Returns the live versions that this edge stores completely. */
  publishedRoots(): Promise<readonly string[]>
  /** Whether a site may follow its source to a version that edges store already, without fetching it from IPFS. */
  mayReuse(label: string, root: string): Promise<boolean>
  /** Stores a version as if it were uploaded. Faults: content/*, bytes/too-large, store/full, publish/refused. */
  store(label: string, root: CID, download: (options: DagOptions) => Promise<void>): Promise<void>
}

/** Checks the credentials of clients. The methods may throw chain/unreachable. */
export interface Access {
  /** Waits until this edge has caught up after downtime. Call it before checking credentials. Fault net/unreachable. */
  caughtUp(): Promise<void>
  /**
   * Waits for pending revocations. Call it before accepting a client's statement, which other edges then trust. Fault
   * net/unreachable while silent edges may know of a revocation.
   */
  confirmRights(): Promise<void>
  /** Notes that a key has acted for a site or a domain of `owner`. */
  noteUse(owner: string, key: string): void
  /** Notes the use of a valid credential, so that the edge can warn before it expires. */
  noteExpiry(credential: ShownCredential): void
  /**
   * Awaits `caughtUp`, and returns a function that says whether the key still has the right. Faults: access/denied with
   * the cause, name/invalid.
   */
  require(key: string | undefined, action: Action, label: string): Promise<() => boolean>
  /** Returns undefined if the text is not a key's token. Fault access/denied, always so on an open network. */
  accountOfToken(text: string): string | undefined
  /** Returns a function that says whether this generation is still valid. By default, `key` is that of passwords. */
  watchGeneration(label: string, generation: number, key?: string): Promise<() => boolean>
  /** Returns a text record of a name, which the edge keeps current from then on. Fault chain/unreachable. */
  textRecord(label: string, key: string): Promise<string>
}

export interface ShownCredential {
  readonly kind: 'redis' | 'purge'
  readonly site: string
  readonly untilAt: number
}

/** A live registered edge. */
export interface Peer extends EdgeEntry {
  readonly peer: PeerId
}

/** Describes the edges of the network, this one included. */
export interface Peers {
  readonly self: PeerId
  /** Returns the edges that serve visitors. The array is the same until something changes. */
  live(): readonly Peer[]
  /** Returns `live()`, and also the edges with closed ports or a bad reputation. */
  members(): readonly Peer[]
  /** Returns the edges that have recently left gossip in order to stop. They may still serve. */
  departed(): readonly PeerId[]
  /** Returns the entries that are not abandoned, alive or not. The array is the same until something changes. */
  registered(): readonly Peer[]
  /** Calls `action` when edges or names have changed. */
  onChange(action: () => void): void
  /** Sorts by the round trip from here. Edges with a similar round trip alternate. */
  nearest(edges: readonly Peer[], countMax: number): readonly Peer[]
  /** Returns the edges that must store the version `root`. */
  responsibleFor(root: string, countMax: number): readonly Peer[]
  /** Returns the round trip from `client`, or else from this edge. Undefined if it is unknown. */
  rttMs(peer: PeerId, client?: ClientPrefix): number | undefined
  /** Predicts the round trip between any two edges. */
  rttBetweenMs(from: PeerId, to: PeerId): number | undefined
  /** Returns false for an edge that has a full disk or denies the site. */
  storesValuesOf(peer: PeerId, label: string): boolean
  hasFullDisk(peer: PeerId): boolean
  countryOf(peer: PeerId): string | undefined
  /** Returns the reputation, from 0 to 1. */
  scoreOf(peer: PeerId): number
  /** Whether the audits of other edges exclude this one. */
  isExcluded(peer: PeerId): boolean
  /** Returns the daily draw, followed by the one before if it is known. */
  draws(): readonly Draw[]
  /** Encrypted, authenticated channel to the services of other edges. */
  readonly channel: Pick<PeerChannel, 'connect' | 'listen' | 'verify'> &
    Partial<Pick<PeerChannel, 'routes' | 'prepare'>>
  /** Signs with the key of this edge. The data must begin with a label that states its purpose. */
  readonly sign: Sign
  /** Returns false also for a malformed peer id. It does not check that the peer is a member. */
  verify(peer: PeerId, bytes: Uint8Array, signature: Uint8Array): boolean
  /** Encrypts a message that only `to` can open, and only for the same `purpose`. */
  seal(to: PeerId, plaintext: Uint8Array, purpose: string): Uint8Array
  /** Opens a message that was sealed for this edge. Fault bytes/malformed. */
  open(box: Uint8Array, purpose: string): Uint8Array
  /** Reads and writes the records of the P-Grid. */
  readonly records: Records
  /** Requests one block from one edge, without storing it. Faults: content/*, net/unreachable. */
  download(from: Peer, cid: CID, bytesMax: number, signal: AbortSignal): Promise<Uint8Array>
}

export interface Publisher extends Permit {
  readonly grant: Grant
  /** Adds an entry to the history of a private network. `what` follows the caller's name, and has no private values. */
  record(kind: 'read' | 'sql' | 'deletion' | 'command', what: string): Promise<void>
}
