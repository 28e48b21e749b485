// Says whether another machine would go on with an application if the one that runs it died now.

import type { ApplicationResponse } from '../api.ts'
import { type Application, volumesOf } from './application.ts'
import { runsNoApplications } from './placement.ts'

type Machine = Pick<
  ApplicationResponse['machines'][number],
  'peer' | 'state' | 'root' | 'why' | 'terms' | 'keepers'
>

/** Two of three machines are a majority for the lease (volume-replica.ts). */
const keepersMin = 3

export function failoverOf(
  application: Pick<Application, 'services' | 'volumeEngine'>,
  machines: readonly Machine[],
): NonNullable<ApplicationResponse['takeover']> {
  const why = obstacleOf(application, machines)
  return { isPossible: why === '', why }
}

function obstacleOf(
  application: Pick<Application, 'services' | 'volumeEngine'>,
  machines: readonly Machine[],
): string {
  if (application.volumeEngine !== undefined) return 'its volumes are in one cluster'
  const isAble = ({ state, why }: Machine): boolean =>
    state === 'none' ? why === '' : state !== 'silent' && state !== 'refused'
  if (machines.length === 1) return 'it has no standby machine'
  if (volumesOf(application).length === 0)
    return machines.filter(isAble).length > 1 ? '' : 'no standby machine answers and can run it'
  const { keepers } = machines.find(one => one.keepers !== undefined) ?? {}
  if (keepers === undefined) return 'no machine reports where its volumes are'
  const alive = machines.filter(
    one => keepers.includes(one.peer) && one.state !== 'silent' && !runsNoApplications(one),
  )
  if (alive.length < keepersMin)
    return `a failover needs ${keepersMin} machines with its volumes, and it has ${alive.length}`
  return alive.filter(isAble).length > 1 ? '' : 'no standby machine with its volumes can run it'
}
