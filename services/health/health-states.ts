// The agreed state of each target with its last changes. They are saved, so that a restart clears no failure.

import * as v from 'valibot'
import type { StateFile } from '../../base/io/state-file.ts'
import type { BaseHost } from '../host.ts'
import type { Agreement } from './agree.ts'
import { changesMax, type TargetHealth, targetHealth } from './api/health.ts'
import type { Standing, Target } from './target.ts'

export interface Kept {
  readonly key: string
  health: TargetHealth
  standing: Standing
  isServing: boolean
  hasPassed: boolean
}

const saved = v.object({ key: v.string(), health: targetHealth, hasPassed: v.boolean() })
const savedFile = v.object({ version: v.literal(1), targets: v.array(saved) })
const savedMax = 2000
/** After a start, the zones and versions that name the targets take a while to load. */
const restoredMs = 120_000
/** After this time, a target that has not appeared may have been removed while the edge was down. */
const trustedMs = 10_000

const pending = {
  state: 'not-checked',
  reason: 'the first result is not in yet',
  isPending: true,
  affectsVisitors: false,
} as const

const failingFirst = (a: TargetHealth, b: TargetHealth): number => rankOf(a) - rankOf(b)
const rankOf = ({ state, affectsVisitors }: TargetHealth): number =>
  affectsVisitors ? 0 : { failing: 1, 'not-checked': 2, healthy: 3 }[state]

export class HealthStates {
  readonly #host: BaseHost
  readonly #kept = new Map<string, Kept>()
  /** Keys from the last run whose targets have not appeared yet. */
  readonly #restored = new Set<string>()
  readonly #openedAt: number
  #trustsRestored = true
  #file!: StateFile<v.InferOutput<typeof saved>>
  #isUnsaved = false
  #hasEverChanged = false
  #list: readonly TargetHealth[] | undefined

  private constructor(host: BaseHost) {
    this.#host = host
    this.#openedAt = host.clock.now()
  }

  static async open(host: BaseHost): Promise<HealthStates> {
    const states = new HealthStates(host)
    states.#file = await host.openStateFile('health.json', {
      parse: json => {
        const { success, output } = v.safeParse(savedFile, json)
        return success ? output.targets : undefined
      },
      text: () => states.#text(),
    })
    for (const one of states.#file.restored) {
      const { state, affectsVisitors } = one.health
      const standing = state === 'failing' ? state : 'good'
      states.#kept.set(one.key, { ...one, standing, isServing: !affectsVisitors })
      states.#restored.add(one.key)
    }
    // The last write may have failed, or still run. An edge without checks gets no file.
    host.stack.defer(() => (states.#hasEverChanged ? states.#file.close() : undefined))
    return states
  }

  get(key: string): Readonly<Kept> | undefined {
    return this.#kept.get(key)
  }

  list(): readonly TargetHealth[] {
    const shown = ({ key, health }: Kept): TargetHealth =>
      this.#trustsRestored || !this.#restored.has(key) ? health : { ...health, ...pending }
    this.#list ??= [...this.#kept.values()].map(shown).sort(failingFirst)
    return this.#list
  }

  failingOnlyAt(edge: string): TargetHealth[] {
    return this.list().filter(({ failingEdge }) => failingEdge === edge)
  }

  /** Adds the new targets as pending, and forgets those that are gone. */
  setTargets(targets: ReadonlyMap<string, { readonly id: string; readonly target: Target }>): void {
    for (const [key, { id, target }] of targets) {
      const known = this.#kept.get(key)
      this.#restored.delete(key)
      if (known !== undefined) known.health = { ...known.health, ...target.about }
      else this.#kept.set(key, this.#pending(id, target))
    }
    for (const key of this.#kept.keys()) if (!targets.has(key) && !this.#restored.has(key)) this.#forget(key)
    this.#list = undefined
  }

  /** Returns whether anything has changed. */
  set(key: string, { state, reason, standing, failingEdge, isServing = false }: Agreement): boolean {
    const kept = this.#kept.get(key)!
    const { isPending, failingEdge: _, ...before } = kept.health
    const isNew = isPending === true || before.state !== state
    if (!isNew && before.reason === reason && kept.standing === standing && kept.isServing === isServing)
      return false
    const at = Math.floor(this.#host.date())
    const changes = [{ at, state, reason }, ...before.changes].slice(0, changesMax)
    kept.health = {
      ...before,
      state,
      reason,
      ...(failingEdge && { failingEdge }),
      ...(isNew && { since: at, changes }),
    }
    kept.standing = standing
    kept.isServing = isServing
    kept.hasPassed ||= state === 'healthy' && reason === ''
    this.#changed()
    if (isNew) this.#log(kept.health)
    return true
  }

  /** Finds out for which failing targets no other one stands in. */
  weighFailures(targets: readonly Target[]): void {
    const isFailing = ({ key }: Target): boolean => this.#kept.get(key)!.health.state === 'failing'
    const standsIn = ({ key, about, given }: Target): boolean => {
      const { state, isPending } = this.#kept.get(key)!.health
      if (state !== 'not-checked') return state === 'healthy'
      // DNS names a server that the edges may not check, but they send no visitors to such an origin.
      return given === undefined && (isPending === true || about.kind !== 'origin')
    }
    const served = new Set(targets.filter(standsIn).map(({ group }) => group))
    for (const target of targets) {
      const kept = this.#kept.get(target.key)!
      const hasStandIn = kept.isServing || target.hasUncheckedSpare || served.has(target.group)
      const affectsVisitors = isFailing(target) && !hasStandIn
      if (affectsVisitors === kept.health.affectsVisitors) continue
      kept.health = { ...kept.health, affectsVisitors }
      this.#changed()
    }
  }

  /** Call it once a second. */
  round(): void {
    const openMs = this.#host.clock.now() - this.#openedAt
    if (this.#trustsRestored && openMs >= trustedMs) {
      this.#trustsRestored = false
      this.#list = undefined
    }
    if (openMs >= restoredMs) for (const key of this.#restored) this.#forget(key)
    if (this.#isUnsaved) this.#file.write()
    this.#isUnsaved = false
  }

  #forget(key: string): void {
    this.#kept.delete(key)
    this.#restored.delete(key)
    this.#changed()
  }

  #changed(): void {
    this.#isUnsaved = true
    this.#hasEverChanged = true
    this.#list = undefined
  }

  #pending(id: string, { key, about }: Target): Kept {
    const health: TargetHealth = {
      id,
      ...about,
      ...pending,
      since: Math.floor(this.#host.date()),
      changes: [],
    }
    return { key, health, standing: 'good', isServing: false, hasPassed: false }
  }

  #log({ kind, site, name, target, state, reason, changes }: TargetHealth): void {
    const { log } = this.#host
    const fields = { kind, site, name, target, ...(reason !== '' && { reason }) }
    if (state === 'failing') log.warn(fields, 'a health check fails')
    else if (state === 'not-checked') log.info(fields, 'a health check does not run')
    else log.info(fields, changes.length > 1 ? 'a health check passes again' : 'a health check passes')
  }

  #text(): string {
    const targets = [...this.#kept.values()]
      .filter(({ health }) => !health.isPending)
      .sort((a, b) => failingFirst(a.health, b.health))
      .slice(0, savedMax)
      .map(({ key, health, hasPassed }) => ({ key, health, hasPassed }))
    return JSON.stringify({ version: 1, targets })
  }
}
