// An edge's view of the network: names and edges from the chain, live members from gossip, and content providers
// from the records.

import { fromHex } from '../base/bytes.ts'
import { unlessFault } from '../base/fault.ts'
import { decodeContenthash, formatCid } from '../content/dag/cid.ts'
import type { NamedRoots } from '../content/replication/named-roots.ts'
import type { Withdrawals } from '../overlay/health/withdrawals.ts'
import type { Overlay } from '../overlay/overlay.ts'
import type { PeerId } from '../overlay/peer-id.ts'
import type { Follower } from '../registry-contract/io/follow-chain.ts'
import type { NameEntry } from '../registry-contract/names/name-entry.ts'
import type { Changes } from '../registry-contract/names/registry.ts'
import type { Action } from '../registry-contract/names/rights.ts'
import type { Team } from '../registry-contract/names/team.ts'
import type { KeyScope } from '../registry-contract/names/team-change.ts'
import type { EdgeLoad } from '../resolver/selection/edge-capacity.ts'
import type { Renewals } from './chain/follow-renewals.ts'
import type { FollowedRoots } from './content/io/followed-roots.ts'
import type { LiveEdge } from './live-edges.ts'
import type { Outsiders } from './monitoring/outsiders.ts'
import type { Standing } from './names/lag-watch.ts'

export interface Network {
  readonly follower: Follower
  readonly standing: Standing
  /** Only an open network has it. */
  readonly renewals?: Renewals | undefined
  readonly overlay: Overlay
  /** Returns the edges that serve now. The array is the same until something changes. */
  liveEdges(): readonly LiveEdge[]
  /** Returns the live edges that DNS may name: `liveEdges()` itself, unless some have not opened their ports yet. */
  readyEdges(): readonly LiveEdge[]
  /**
   * All registered edges that are alive, also those that fail their probes. Returns the same array until
   * something changes.
   */
  members(): readonly LiveEdge[]
  /** Returns the edges of the registry without the abandoned ones, and the same array until something changes. */
  registered(): readonly LiveEdge[]
  /** Leaves these edges out of `liveEdges`, unless none would remain. Each reason has its own list. */
  exclude(reason: 'probes' | 'reputation', peers: ReadonlySet<PeerId>): void
  /** Records what edges have given up, this one included. Call `changed` after changing it. */
  readonly withdrawals: Withdrawals
  /** Tracks the registered edges that answer although gossip does not know them. */
  readonly outsiders: Outsiders
  self(): LiveEdge | undefined
  name(label: string): NameEntry | undefined
  team(): Team
  /** Whether a key may do this for a registered name now. It knows no scopes of deploy keys: SiteAccess does. */
  may(key: string | undefined, action: Action, label: string): boolean
  /** Whether a statement of this key counts if another edge has stored it. */
  hasEverActed(key: string | undefined, label: string, scope?: KeyScope): boolean
  /** Returns the owner of a registered name, after those from whom it inherited the name. */
  ownersOf(label: string): readonly string[] | undefined
  /** Returns the canonical CID that a name points to, directly or through a source that it follows. */
  rootOf(name: NameEntry): string | undefined
  readonly followed: FollowedRoots
  /** Tracks the roots that names point to. */
  readonly named: Omit<NamedRoots, 'refresh'>
  /** Adds roots that names refer to in other ways, such as their zones. */
  addReferences(roots: () => Iterable<string>): void
  /** Returns the edges that should store a root. Edges with a full disk, and those that deny the root, are skipped. */
  responsibleEdges(root: string, countMax: number): readonly LiveEdge[]
  /** Sorts by the round trip from this edge. Edges with a similar round trip alternate. */
  nearest(edges: readonly LiveEdge[], countMax: number): readonly LiveEdge[]
  onChange(action: () => void): void
  /** Calls the subscribers of `onChange`. */
  changed(): void
  /** Calls `action` with each change of the registry. */
  onChain(action: (changes: Changes) => void): void
  /** Loads reported in the last exchange (selection/load-exchange.ts). */
  readonly loads: Map<PeerId, EdgeLoad>
  /** Returns the live edges that hold a complete root, this one included, nearest first. */
  providers(cid: string): Promise<readonly LiveEdge[]>
}

/** Returns the key of the provider records for a root. */
export const providerKey = (cid: string): string => `holder/${cid}`

export function decodeRoot(contenthash: string): string | undefined {
  return unlessFault(() => formatCid(decodeContenthash(fromHex(contenthash)!)))
}
