// The durations of publications before and during faults, and the limit of rule 4 (rules.ts).

import { chainSettings } from '../../../config/chain-settings.ts'
import { deploymentPresets } from '../../../registry-contract/deployment/parameters.ts'

export type PublicationKind = 'new version' | 'new name'

const slowdownMax = 3
const turnMs = chainSettings['chain.turnMs'].default

/** The contract sets `fixedMs`. Edges read each of the `changes` at their next turn, which may come at once. */
const kinds = {
  'new version': { fixedMs: 0, changes: 1 },
  'new name': { fixedMs: 1000 * deploymentPresets.production.names.commitmentAgeMinS, changes: 2 },
}

export class Durations {
  readonly #all: { readonly kind: PublicationKind; readonly ms: number; readonly hasFaults: boolean }[] = []

  /** Returns the time that the publication was allowed. */
  add(kind: PublicationKind, ms: number, hasFaults: boolean): number {
    this.#all.push({ kind, ms, hasFaults })
    if (!hasFaults) return Number.POSITIVE_INFINITY
    const { fixedMs, changes } = kinds[kind]
    const usualMs = Math.max(changes * turnMs, ...this.#of(kind, false).map(before => before - fixedMs))
    return fixedMs + slowdownMax * usualMs
  }

  summary(): string[] {
    const text = (times: readonly number[]): string =>
      times.map(ms => Math.round(ms / 1000)).join(', ') || 'no'
    return (Object.keys(kinds) as PublicationKind[]).map(
      kind =>
        `A ${kind} took ${text(this.#of(kind, false))} s before the faults, and ${text(this.#of(kind, true))} s since.`,
    )
  }

  #of(kind: PublicationKind, hasFaults: boolean): number[] {
    const found = this.#all.filter(one => one.kind === kind && one.hasFaults === hasFaults)
    return found.map(({ ms }) => ms).sort((a, b) => a - b)
  }
}
