// An engine runs the containers of applications and keeps their volumes: Podman on this machine, or a cluster.

import type { CommandResponse, EngineName } from '../../base/api/hosting.ts'
import type { Deployment, Instance, Running } from './deployment.ts'
import type { Volumes } from './io/replicate-volumes.ts'
import type { Session } from './io/sessions.ts'
import type { FullService } from './sealed-services.ts'

/** An engine removes the containers of an earlier run when it opens. Its methods fail with Fault app/failed. */
export interface Engine {
  readonly name: EngineName
  readonly volumes: Pick<
    Volumes,
    'snapshotOf' | 'isUnsaved' | 'read' | 'fetch' | 'save' | 'saveLast' | 'export' | 'import' | 'clean'
  >
  /** Nothing is left after a failure. Further faults: bytes/malformed, bytes/too-large. */
  start(launch: Launch): Promise<Instance>
  /** Runs a command in the container of a service, with limits of time and output. */
  execute(running: Running, service: string, command: readonly string[]): Promise<CommandResponse>
  /** Runs a command with the input and output of a session, and returns its exit code. */
  attach(running: Running, command: Command, session: Session): Promise<number>
  usage(): Promise<readonly ServiceUsage[]>
  /** Removes what no instance uses any more, except volumes. */
  prune(): Promise<void>
  /** Removes all containers. */
  close(): Promise<void>
}

export interface Launch {
  readonly deployment: Deployment
  /** The name is unique among the instances of this machine. */
  readonly pod: string
  readonly services: readonly FullService[]
  /** This folder has the published files, decrypted. It is deleted after the start. */
  readonly folder: string
  /** The socket and other files of the instance go into this folder. */
  readonly stateFolder: string
  /** The engine calls it once it has the images, and before it starts a container. */
  readonly makeRoom: () => Promise<void>
  readonly onLine: (service: string, stream: string, text: string) => void
  readonly onBug: (error: unknown) => void
}

export interface Command {
  readonly service: string
  readonly command: readonly string[]
  readonly hasTerminal: boolean
}

export interface ServiceUsage {
  readonly pod: string
  /** The service has used this CPU time since the last measurement. */
  readonly cpuMs: number
  readonly memoryBytes: number
}
