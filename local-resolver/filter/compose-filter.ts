// Combines the common rules and those of a client with the running schedules and pauses.
//
// The first of these that has a rule for a name decides: the client's schedules, the common schedules, the client's
// rules and services, the common rules and services, and all lists together.

import type { Pause } from '../api/rules.ts'
import type { Client } from '../api/settings.ts'
import type { BlockedNames, Decision, Filter } from './blocked-names.ts'
import type { ClientFilter } from './client-filter.ts'
import type { ScheduleState } from './schedules.ts'

interface Rules {
  readonly rules: readonly BlockedNames[]
  readonly services: readonly BlockedNames[]
}

export interface ScheduleRules extends Rules, ScheduleState {
  readonly name: string
  readonly blockAll: boolean
}

/** What the common settings, or those of one client, block. */
export interface RuleSet extends Rules {
  readonly lists: readonly BlockedNames[]
  /** Entries of `lists` that may name servers. */
  readonly namingLists: readonly BlockedNames[]
  readonly hasRewrites: boolean
  readonly schedules: readonly ScheduleRules[]
  readonly safeSearch: boolean
}

export interface ComposedFilter extends ClientFilter {
  /** Schedules that run and are not paused, in the order of their precedence. */
  readonly running: readonly ScheduleRules[]
  readonly pauses: readonly Pause[]
}

/** `own` is undefined for a device that has no entry in `clients`. */
export function composeFilter(
  common: RuleSet,
  own: { readonly client: Client; readonly set: RuleSet } | undefined,
  pauses: readonly Pause[],
): ComposedFilter {
  const ownSets = own === undefined ? [] : [own.set]
  const usual = [...ownSets, own === undefined ? common : sharedWith(own.client, common)]
  const duringPause = pauses.some(pause => pause.includesClientRules) ? [] : ownSets
  const active = pauses.length === 0 ? usual : duringPause
  const all = [...ownSets, common]
  const permanent = all.flatMap(set => set.rules)
  const schedules = active.flatMap(set => set.schedules)
  const running = runningIn(active)
  const blocksAll = running.find(schedule => schedule.blockAll)
  const changes = [
    ...schedules.flatMap(({ changesAt }) => changesAt ?? []),
    ...pauses.map(({ until }) => until),
  ]
  return {
    ...layersOf(usual),
    unpaused: pauses.length === 0 ? undefined : layersOf(active),
    naming: all.some(set => set.hasRewrites) ? [...permanent, ...all.flatMap(set => set.namingLists)] : [],
    permanent,
    blockAll: blocksAll && {
      rule: { isBlocked: true, source: blocksAll.name, line: 0 },
      exceptions: runningIn(usual).flatMap(schedule => schedule.rules),
    },
    hasSafeSearch: active.some(set => set.safeSearch),
    hasSchedules: schedules.length > 0,
    endsAt: changes.length === 0 ? undefined : Math.min(...changes),
    running,
    pauses,
  }
}

/** Returns the running schedule from which a rule of the filter comes. */
export function scheduleOf({ running }: ComposedFilter, { source }: Decision): ScheduleRules | undefined {
  return running.find(({ name, services }) => name === source || services.some(one => one.source === source))
}

/** Returns the part of the common settings that applies to a client. */
function sharedWith(client: Client, common: RuleSet): RuleSet {
  const { usesCommonLists, usesCommonServices = true, safeSearch } = client
  const shared = ({ rules, services }: Rules): Rules => ({
    rules: usesCommonLists ? rules : [],
    services: usesCommonServices ? services : [],
  })
  return {
    ...common,
    ...shared(common),
    lists: usesCommonLists ? common.lists : [],
    schedules: common.schedules
      .map(schedule => ({ ...schedule, ...shared(schedule), blockAll: usesCommonLists && schedule.blockAll }))
      .filter(({ rules, services, blockAll }) => blockAll || rules.length + services.length > 0),
    safeSearch: safeSearch === undefined && common.safeSearch,
  }
}

function runningIn(sets: readonly RuleSet[]): ScheduleRules[] {
  return sets.flatMap(set => set.schedules.filter(schedule => schedule.isRunning))
}

function layersOf(sets: readonly RuleSet[]): Filter {
  return {
    own: [...runningIn(sets), ...sets].flatMap(({ rules, services }) => [...rules, ...services]),
    lists: sets.flatMap(set => set.lists),
  }
}
