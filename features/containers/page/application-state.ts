// The state of an application in words. A machine reports `running` for an earlier version too.

import { countText } from '../../../dashboard/page/format-text.ts'
import type { ApplicationResponse } from '../api.ts'

type Machine = Pick<ApplicationResponse['machines'][number], 'state' | 'root' | 'failedRoot'>

export function machineState({ state, root, failedRoot }: Machine, published: string): string {
  if (state === 'none') return 'standby'
  if (state !== 'running' || root === published) return state
  return failedRoot === published ? 'update failed' : 'earlier version'
}

/** Autoscaling runs an application on more machines than `count`. */
export function applicationText({
  root,
  count,
  machines,
}: {
  root: string
  count: number
  machines: readonly Machine[]
}): string {
  const running = machines.filter(machine => machineState(machine, root) === 'running').length
  const where =
    running > count ? countText(running, 'machine') : `${running} of ${countText(count, 'machine')}`
  return `The published version runs on ${where}.`
}
