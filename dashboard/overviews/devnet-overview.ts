// What the page Network shows of a devnet: its processes, and what a visitor of its first site gets.

/** Label of the site that every devnet publishes. */
export const devnetSite = 'welcome'

export interface DevnetEdge {
  readonly number: number
  readonly address: string
  /** State of the process that the devnet started. An edge that somebody started by hand is `stopped`, but answers. */
  readonly process: 'starting' | 'running' | 'stopped'
  readonly isAnswering: boolean
  /** Worst opinion of the other edges; undefined if none of them answers. */
  readonly gossip: 'alive' | 'suspect' | 'dead' | undefined
  /** Whether any edge names this one in DNS answers, which rotate. */
  readonly isInDns: boolean
  readonly holdsSite: boolean
}

/** One DNS lookup and one request for the start page. */
export interface Visit {
  /** Addresses in the DNS answer. */
  readonly named: readonly string[]
  /** Number of addresses that gave no response before one did. */
  readonly skipped: number
  /** Number of the edge that sent the page; undefined if the visit failed. */
  readonly edge: number | undefined
  /** Why the visit failed, or empty. */
  readonly problem: string
  readonly tookMs: number
}

export interface DevnetEvent {
  /** In ms since the epoch. */
  readonly at: number
  /** Time since the exit or start that caused the event. */
  readonly afterMs?: number
  readonly text: string
  readonly tone: 'good' | 'warning' | 'bad' | 'plain'
}

export interface DevnetOverview {
  readonly host: string
  /** URL of the site for a browser on this machine. */
  readonly url: string | undefined
  readonly edges: readonly DevnetEdge[]
  /** The latest visits and events, oldest first. */
  readonly visits: readonly Visit[]
  readonly events: readonly DevnetEvent[]
}
