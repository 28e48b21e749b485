// The content that an edge stores, fetches and refuses, as its other parts see it.

import type { CID } from 'multiformats/cid'
import type { DeniedContent } from '../../content/deny/denied-content.ts'
import type { Gateway } from '../../content/fetch/gateway-interface.ts'
import type { ReverseConnections } from '../../content/fetch/reverse-connections.ts'
import type { DiskStore } from '../../content/io/disk-store.ts'
import type { ObjectLists } from '../../content/io/object-lists.ts'
import type { ReferenceHolders } from '../../content/io/reference-holders.ts'
import type { PinnedSites } from '../../content/replication/pinned-sites.ts'
import type { ReplicationController } from '../../content/replication/replication-controller.ts'
import type { ServedVersions } from '../../content/replication/served-versions.ts'
import type { Blocks } from '../../content/store/get-block.ts'
import type { ServedDomains } from '../domains/served-domains.ts'

export type SiteHosts = Pick<ServedDomains, 'hostsBySite' | 'onLabelsChange'>

/** The sites of partners, by labels that the registry cannot have. */
export type MirroredSites = ReadonlyMap<string, { readonly root: string; readonly hosts: readonly string[] }>

export interface ContentPart {
  readonly store: DiskStore
  readonly blocks: Blocks
  /** Returns the stored versions that contain a block. */
  readonly rootsWith: (cid: CID) => readonly CID[]
  readonly gateway: Gateway
  readonly suppliers: ReverseConnections
  /** Protects roots that are not pinned from being deleted as unreferenced. They can still be evicted. */
  readonly spareWhileThereIsRoom: (roots: () => readonly string[]) => void
  readonly referenceHolders: ReferenceHolders
  readonly pinnedSites: PinnedSites
  readonly objects: ObjectLists
  readonly replication: ReplicationController
  readonly versions: ServedVersions
  readonly denied: DeniedContent
  /** Calls `action` when another deny list is in force, and awaits it. */
  readonly onDenyListChange: (action: () => unknown) => void
  /** Makes the deny list apply to the hosts of zones. */
  readonly followHosts: (domains: SiteHosts) => void
  /** Whether the deny list refuses a site at one of its hosts only. */
  readonly hasDeniedHost: (label: string) => boolean
  /** Makes the deny list apply to the sites of partners. */
  readonly setMirroredSites: (sites: MirroredSites) => void
  /** Whether this edge is responsible for a root that a name refers to, and fetches its blocks for other edges. */
  readonly isResponsible: (root: string) => boolean
}
