// The metrics of origins, records, services and applications.

import { Gauge, type Registry } from '@prometheus-io/client'
import { printableText } from '../../base/text/printable-text.ts'
import { healthStates, type TargetHealth, targetKinds } from '../../services/health/api/health.ts'

const listedMax = 500
const labelMax = 255
const labelNames = ['kind', 'site', 'name', 'target']

const labelText = (text = ''): string => printableText(text.slice(0, labelMax))

/** Returns a function that replaces all samples. It takes the failing targets first, and none during the start. */
export function createTargetMetrics(registry: Registry): (targets?: readonly TargetHealth[]) => void {
  const gauge = (name: string, help: string, labels: string[]) =>
    new Gauge({ name, help, labelNames: labels, registers: [registry] })
  const counts = gauge('inxt_targets', 'Origins, records, services and applications', ['kind', 'state'])
  const states = gauge(
    'inxt_target_state',
    `1 for the present state of up to ${listedMax} targets, failing ones first`,
    [...labelNames, 'state'],
  )
  const affects = gauge(
    'inxt_target_affects_visitors',
    '1 while such a target fails, and no other one stands in for it',
    labelNames,
  )
  const changed = gauge(
    'inxt_target_changed_timestamp_seconds',
    'Time of the last change of the state of such a target',
    labelNames,
  )
  return targets => {
    for (const one of [counts, states, affects, changed]) one.reset()
    if (targets === undefined) return
    for (const kind of targetKinds) for (const state of healthStates) counts.set({ kind, state }, 0)
    for (const { kind, state } of targets) counts.inc({ kind, state })
    // One server may have several checks, and then the worst result is set last.
    for (const { kind, site, name, target, ...health } of targets.slice(0, listedMax).reverse()) {
      const labels = { kind, site: labelText(site), name: labelText(name), target: labelText(target) }
      states.set({ ...labels, state: health.state }, 1)
      affects.set(labels, Number(health.affectsVisitors))
      changed.set(labels, health.since / 1000)
    }
  }
}
