// The JSON that an edge serves about applications in containers: paths, and types of the responses. daemon/hosting/
// serves it.

/**
 * The machines that run applications for others. A query names what they need: `cpu`, `memory` (bytes), `bandwidth`
 * (bytes per second), `price` (INXT for a month), `country` (repeated), `near` (a site), and `limit`, the number of
 * machines.
 */
export const machinesPath = '/v1/machines'
/** `/v1/apps/<name>`: an application and its machines. */
export const applicationsPath = '/v1/apps'
/** `/inxt/apps/<name>`: whether this machine runs an application. */
export const appsPath = '/inxt/apps'

export interface MachinesResponse {
  /** As seen from the edge that answers. */
  readonly machines: readonly {
    readonly peer: string
    /** IP address. */
    readonly edge: string
    /** Free processors and memory. */
    readonly cpu: number
    readonly memoryBytes: number
    /** INXT for a processor and an hour, and for 10⁹ bytes of memory and a month of 730 hours. */
    readonly cpuHourInxt: number
    readonly gbMonthInxt: number
    /** As the operator says, if measured distances agree: two capital letters. Null if unknown. */
    readonly country: string | null
    /** Measured, or predicted from measurements; null if unknown. */
    readonly rttMs: number | null
    /**
     * Of an application, for its volumes. This and what follows is absent for machines and edges of earlier versions.
     */
    readonly diskBytes?: number
    /** What an application may send, as the machine declares. */
    readonly bytesPerS?: number
    /** As container images name it, such as `amd64`. */
    readonly architecture?: string
    /** 0 to 1 (docs/internals/reputation.md). */
    readonly reputation?: number
    /** What other edges measured; absent if nobody has yet. */
    readonly measured?: MeasuredMachine
  }[]
}

export interface MeasuredMachine {
  readonly bytesPerS: number
  /** The error of `bytesPerS`, as a share of it; 1 if only one edge measured. */
  readonly error: number
  /** Share of the time in which the machine was alive. */
  readonly uptime: number
  /** Since the newest measurement. */
  readonly ageMs: number
  /** Edges that measured. */
  readonly peers: number
}

export interface AppResponse {
  /** `none`: the machine is not to run it. `refused`: it has no room, or runs no applications. */
  readonly state: 'starting' | 'running' | 'failing' | 'refused' | 'none'
  /** CID of the version that runs; empty if none does. */
  readonly root: string
  /** Why it is refused or failing; empty otherwise. */
  readonly why: string
  /** How busy it is, if its owner lets it grow: 1 if it cannot do more. */
  readonly load?: number
  /** Recent requests by the peer ids of the edges that sent them, if its owner lets it grow. */
  readonly visitors?: Readonly<Record<string, number>>
  /** The newest copy of its volumes on this machine. */
  readonly snapshot?: VolumeSnapshot | undefined
}

export interface VolumeSnapshot {
  /** Everything that was written before this time is in it, in ms since the epoch. */
  readonly at: number
  /** SHA-256 of the encrypted copy of each volume, in hexadecimal digits. */
  readonly hashes: Readonly<Record<string, string>>
}

export interface ApplicationResponse {
  readonly name: string
  /** CID of the published version. */
  readonly root: string
  /** Machines that are to run it at a time. */
  readonly count: number
  /** In the order in which they are chosen: the first ones that can do so run it. */
  readonly machines: readonly ({
    readonly peer: string
    readonly edge: string
    readonly rttMs: number | null
  } & Omit<AppResponse, 'state'> & {
      /** `silent`: the machine has left, or does not answer. */
      readonly state: AppResponse['state'] | 'silent'
    })[]
}

/**
 * `POST /inxt/apps/<name>/commands` runs a command in a container of this machine. The grant is for the SHA-256 of the
 * body, and is accepted once.
 */
export interface CommandRequest {
  /** Peer id of the machine. */
  readonly machine: string
  /** Empty for the first service. */
  readonly service: string
  readonly command: readonly string[]
}

export interface CommandResponse {
  /** 124 if the command took too long. */
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}
