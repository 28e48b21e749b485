// What the host of applications does for their volumes (replicate-volumes.ts).

import { join } from 'node:path'
import { isFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { type Application, volumePurpose, volumesOf } from '../application.ts'
import type { InstanceStates } from '../instance-states.ts'
import type { Podman } from './podman.ts'
import { type Holder, isSnapshot, openVolumes, type Volumes } from './replicate-volumes.ts'
import type { Instance } from './run-application.ts'

export interface VolumeContext {
  /** Peer id of this machine. */
  readonly self: string
  readonly log: Log
  readonly states: () => InstanceStates
  readonly volumes: Volumes
  /** Opens what was encrypted for this machine. Fault bytes/malformed. */
  readonly openSealed: (box: Uint8Array, purpose: string) => Uint8Array
  /** Where another machine answers; undefined if it is not alive. */
  readonly edgeOf: (peer: string) => Pick<Holder, 'address' | 'httpPort'> | undefined
}

export function openAppVolumes(
  {
    settings,
    self,
    folder,
    openSealed,
  }: Pick<VolumeContext, 'self' | 'openSealed'> & { readonly settings: Settings; readonly folder: string },
  podman: Podman,
): Promise<Volumes> {
  return openVolumes({
    podman,
    folder: join(folder, 'volumes'),
    date: Date.now,
    bytesMax: settings['hosting.volumeBytesMax'],
    keyOf: (name, { volumeKeys = {} }) =>
      openSealed(Buffer.from(volumeKeys[self] ?? '', 'base64url'), volumePurpose(name)),
  })
}

/** The next machines of the list have the newest copies of the volumes. */
export async function fetchVolumes(
  context: VolumeContext,
  name: string,
  machines: readonly string[],
): Promise<void> {
  const { self, states, edgeOf, volumes, log } = context
  const holders = machines.flatMap(peer => {
    const snapshot = peer === self ? undefined : states().answerOf(name, peer)?.snapshot
    const edge = edgeOf(peer)
    return edge !== undefined && isSnapshot(snapshot) ? [{ ...edge, snapshot }] : []
  })
  await volumes.fetch(name, holders).catch(error => {
    if (!isFault(error)) throw error
    log.warn(
      { application: name, what: error.message },
      'fetching the copy of a volume failed: trying again later',
    )
  })
}

/** Returns why the application cannot go on; empty if it can. */
export async function saveVolumes(
  { volumes, log }: Pick<VolumeContext, 'volumes' | 'log'>,
  name: string,
  {
    application,
    pod,
    instance,
  }: { readonly application: Application; readonly pod: string; readonly instance: Instance },
): Promise<string> {
  if (volumesOf(application).length === 0) return ''
  try {
    await volumes.save(name, application, { pod, pid: instance.pid })
  } catch (error) {
    if (!isFault(error)) throw error
    if (error.code === 'bytes/too-large') return error.message
    log.warn({ application: name, what: error.message }, 'the volumes of an application could not be copied')
  }
  return ''
}
