// Keeps the volumes of an application with the engine that has their data.
//
// Machines with Podman copy volumes to each other. A cluster keeps them in claims and makes no copies, so it is the
// only machine of an application with volumes. Data moves between the two only by the owner's export and import.

import { Fault } from '../../../base/fault.ts'
import type { AppResponse, EngineName } from '../api.ts'
import { type Application, volumesOf } from './application.ts'
import type { InstanceStates } from './instance-states.ts'
import { type Machine, misfit, type Needs } from './placement.ts'

/** No application has this name, so a machine learns nothing from the question. */
const noName = '-'

/** Returns the fields of a machine's state that hold for all applications. */
export async function describeMachine(
  states: InstanceStates,
  peer: string,
): Promise<AppResponse | undefined> {
  await states.refresh(noName, [peer])
  return states.answerOf(noName, peer)
}

/** Returns no fields for a machine that does not answer. */
export async function engineOf(
  states: InstanceStates,
  peer: string,
): Promise<Pick<Machine, 'engine' | 'terms'>> {
  const { engine, terms } = (await describeMachine(states, peer)) ?? {}
  return { ...(engine && { engine }), ...(terms && { terms }) }
}

/** Says why a machine must not start an application: it would begin with empty volumes, or hide their data. */
export function engineProblem(application: Application, engine: EngineName): string | undefined {
  const volumes = volumesOf(application).join(', ')
  const isInCluster = application.volumeEngine !== undefined
  if (volumes === '' || isInCluster === (engine === 'kubernetes')) return undefined
  return isInCluster
    ? `its volumes ${volumes} are in a cluster, and this machine runs Podman`
    : `its volumes ${volumes} are for machines with Podman, and this machine is a cluster`
}

/** Whether both versions have volumes, and would not find the same data in them. */
export function areVolumesApart(...versions: [Application, Application]): boolean {
  const [one, other] = versions.map(({ volumeEngine, machines }) => volumeEngine && machines[0])
  return one !== other && versions.every(version => volumesOf(version).length > 0)
}

/** Narrows the machines among which a deployment chooses. */
export class EngineChoice {
  /** Whether the owner leaves the data of the published version behind. */
  readonly isMove: boolean
  readonly #before: Application | undefined
  readonly #wanted: EngineName | undefined
  /** Whether a cluster that is gone may be replaced by another one. */
  readonly #mayGiveUp: boolean
  /** Engine that holds the data; undefined if there is none to keep. */
  readonly #holder: EngineName | undefined

  /** Fault input/invalid if the wanted engine lacks the data. */
  constructor(
    before: Application | undefined,
    { engine, dropVolumes = false }: { engine?: EngineName; dropVolumes?: boolean | undefined },
  ) {
    const volumes = before === undefined ? [] : volumesOf(before)
    const holder = volumes.length === 0 ? undefined : (before!.volumeEngine ?? 'podman')
    this.isMove = holder !== undefined && (engine ?? holder) !== holder
    if (this.isMove && !dropVolumes)
      throw new Fault(
        'input/invalid',
        `the volumes ${volumes.join(', ')} cannot move from ${holder} to ${engine} automatically`,
        {
          hint: 'Run `inxt app volume export` for each, deploy with --drop-volumes, and then import them.',
        },
      )
    this.#before = before
    this.#wanted = engine
    this.#mayGiveUp = engine !== undefined && dropVolumes
    this.#holder = this.isMove ? undefined : holder
  }

  allowed(machines: readonly Machine[]): Machine[] {
    return machines.filter(({ engine = 'podman' }) => engine === (this.#wanted ?? engine))
  }

  /**
   * With volumes, it returns one cluster or the machines with Podman. `refusal` says why no cluster can run it,
   * and is thrown if nothing else may. Fault input/invalid if the cluster with the data is not offered.
   */
  narrow(
    machines: readonly Machine[],
    needs: Needs,
    hasVolumes: boolean,
    refusal?: Fault,
  ): readonly Machine[] {
    const fits = (machine: Machine): boolean => misfit(machine, needs) === undefined
    const others = machines.filter(machine => !isCluster(machine))
    const isBound = hasVolumes && this.#holder === 'kubernetes'
    if (refusal !== undefined && (isBound || !others.some(fits))) throw refusal
    const [peer] = this.#before?.machines ?? []
    // A machine that has missed the question for its engine is listed without one. It still has the data.
    const holder = machines.find(one => one.peer === peer && one.engine !== 'podman')
    if (isBound && holder !== undefined) return [{ ...holder, engine: 'kubernetes' }]
    if (isBound && !this.#mayGiveUp)
      throw new Fault(
        'input/invalid',
        `the cluster ${peer} has the volumes ${volumesOf(this.#before!).join(', ')}, and does not answer`,
        {
          hint: 'Deploy when it is back. To begin with empty volumes elsewhere, add --engine and --drop-volumes.',
        },
      )
    if (refusal !== undefined || (hasVolumes && this.#holder === 'podman')) return others
    const nearest = machines.find(fits)
    if (!hasVolumes || nearest === undefined) return machines
    return isCluster(nearest) ? [nearest] : others
  }
}

export function isCluster({ engine }: Machine): boolean {
  return engine === 'kubernetes'
}
