// An engine runs the containers of applications and keeps their volumes: Podman on this machine, or a cluster.

import type { Readable } from 'node:stream'
import type { CommandResponse, EngineName, VolumeSnapshot } from '../api.ts'
import type { Deployment, Instance, Running } from './deployment.ts'
import type { Session } from './io/sessions.ts'
import type { FullService } from './sealed-services.ts'
import type { VolumeReplica } from './volume-replica.ts'

/** Runs applications. Methods throw Fault app/failed. */
export interface Engine {
  readonly name: EngineName
  /** Undefined if applications with volumes cannot run here. */
  readonly volumes: EngineVolumes | undefined
  /** Without copies, an application with volumes must have this machine as its only one. */
  readonly copies?: Copies | undefined
  /** Returns the applications that have outlived an earlier process of the edge. Without it, none do. */
  adopt?(reportsOf: (deployment: Deployment) => Reports): Promise<Running[]>
  /**
   * Returns the instance of `launch.before` after an update in place, which also remains after a failure. Otherwise
   * nothing is left after a failure. Further faults: bytes/malformed, bytes/too-large.
   */
  start(launch: Launch): Promise<Instance>
  /** Runs a command in the container of a service, with limits of time and output. */
  execute(running: Running, service: string, command: readonly string[]): Promise<CommandResponse>
  /** Runs a command with the input and output of a session, and returns its exit code. */
  attach(running: Running, command: Command, session: Session): Promise<number>
  usage(): Promise<readonly ServiceUsage[]>
  /** Removes what no instance uses any more, except volumes. */
  prune(): Promise<void>
  /** Removes the containers, unless the next process of the edge can adopt them. */
  close(): Promise<void>
}

/** Changes the data of a stopped application, and returns a function that undoes that. */
export type DataChange = () => Promise<() => Promise<void>>

export interface EngineVolumes {
  /** Passes a tar archive of a volume to `send`. */
  export(running: Running, volume: string, send: (archive: Readable) => Promise<void>): Promise<void>
  /** Replaces a volume by a tar archive. If the archive is not complete, the volume keeps its data. */
  import(
    running: Running,
    volume: string,
    archive: Readable,
    restart: (change: DataChange) => Promise<void>,
  ): Promise<void>
  /** Deletes the volumes that have belonged to none of the tenures in `used` for a week. */
  clean(used: ReadonlySet<string>): Promise<void>
}

/** Shares the volumes of applications with their other machines. */
export interface Copies {
  /** Faults: app/failed, state/broken, and those of damaged archives. */
  open(deployment: Deployment): Promise<VolumeReplica>
  close(tenure: string): Promise<void>
  snapshotOf(tenure: string): VolumeSnapshot | undefined
}

export interface Reports {
  /** `at` is in ms since the epoch, and defaults to now. */
  readonly onLine: (service: string, stream: string, text: string, at?: number) => void
  readonly onBug: (error: unknown) => void
  /** Called when the instance's state no longer offers a service, before its program is stopped. */
  readonly onStopping?: (() => void) | undefined
}

export interface Launch extends Reports {
  readonly deployment: Deployment
  /** Pod name, unique on this machine. */
  readonly pod: string
  readonly services: readonly FullService[]
  /** Folder with the decrypted published files. Deleted after the start. */
  readonly folder: string
  /** Folder for the instance's socket and other files. */
  readonly stateFolder: string
  /** Version of the application that currently runs here. */
  readonly before: Running | undefined
  /** Whether the two versions cannot run side by side. */
  readonly mustReplace: boolean
  /** Memory that is left once this version has replaced `before`. */
  readonly spareBytes: number
  /** Called once the engine has the images, before it changes any container. */
  readonly makeRoom: (isInPlace: boolean) => Promise<void>
}

export interface Command {
  readonly service: string
  readonly command: readonly string[]
  readonly hasTerminal: boolean
  readonly size?: { readonly rows: number; readonly columns: number } | undefined
}

export interface ServiceUsage {
  readonly pod: string
  /** CPU time used since the last measurement. */
  readonly cpuMs: number
  readonly memoryBytes: number
}
