// What the page Network shows of a devnet: its processes, its experiments, and what a visitor of its first site gets.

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
  /** Whether any other edge names this one in DNS answers, which rotate. The last edge counts itself. */
  readonly isInDns: boolean
  /** Whether DNS at all other edges prefers nearer edges to this one. */
  readonly isAvoided: boolean
  readonly holdsSite: boolean
  /** Path in the P-Grid, as its status gives it; undefined if the edge does not answer. */
  readonly path: string | undefined
  /** Median of the round trips to this edge that the coordinates of the other edges predict. */
  readonly rttMs: number | undefined
  /** Lowest reputation that another edge gives it, from 0 to 1. */
  readonly score: number | undefined
}

/**
 * The experiment `gossip` is to kill an edge, which has its own routes and works on several edges at once. `reputation`
 * is last, because it takes a second edge out of DNS, and `holder` and `names` need four of the five.
 */
export const experimentNames = ['coordinates', 'holder', 'names', 'reputation'] as const
export type ExperimentName = (typeof experimentNames)[number]

/** An experiment applies to one edge at a time, until it is undone. */
export interface DevnetExperiment {
  readonly name: ExperimentName
  /** Edge to which it applies now. */
  readonly edge: number | undefined
  /** Edges on which it can begin now, the most suitable one first. */
  readonly candidates: readonly number[]
  /** Why it cannot begin now, or empty. Empty while it applies to an edge. */
  readonly obstacle: string
  /** Result of the latest beginning or undoing: whether all that was expected has been observed in time. */
  readonly outcome: 'waiting' | 'shown' | 'missed' | undefined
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
  /** Time since the exit, start or action that caused the event. */
  readonly afterMs?: number
  /** Absent if the event concerns the whole devnet, as when the site is down. */
  readonly experiment?: ExperimentName | 'gossip'
  readonly text: string
  readonly tone: 'good' | 'warning' | 'bad' | 'plain'
}

export interface DevnetOverview {
  readonly host: string
  /** URL of the site for a browser on this machine. */
  readonly url: string | undefined
  readonly edges: readonly DevnetEdge[]
  readonly experiments: readonly DevnetExperiment[]
  /** The latest visits and events, oldest first. */
  readonly visits: readonly Visit[]
  readonly events: readonly DevnetEvent[]
}
