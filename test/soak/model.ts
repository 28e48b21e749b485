// What the network has confirmed. Each fact is one value that a visitor can ask every edge for.
//
// A command that succeeds makes its value the only possible one. A refused command changes nothing. If a command ends
// without a clear answer, it may take effect at any time until a later one succeeds, and cannot be undone afterwards.

import { type RuleTexts, soakRules } from './rules.ts'

export type Result = 'confirmed' | 'refused' | 'unknown'

/** The value of a fact that was never set, or was removed. */
export const absent = 'absent'

export class Fact {
  readonly name: string
  /** Asks the edge at this address. */
  readonly read: (address: string) => Promise<string>
  /** Edges may differ for ever after a command without a clear answer, as their caches do. */
  readonly mayDiffer: boolean
  possible: ReadonlySet<string> = new Set([absent])
  /** Includes replaced values, which a partitioned edge may still serve. */
  readonly everPossible = new Set([absent])
  /** Whether a command has tried to change the fact since its last check. */
  isTouched = false
  /** The commands for these values ended without a clear answer, and no visitor has seen them yet. */
  readonly #open = new Set<string>()

  constructor(name: string, read: Fact['read'], mayDiffer = false) {
    this.name = name
    this.read = read
    this.mayDiffer = mayDiffer
  }

  /** Undefined while several values are possible. */
  get value(): string | undefined {
    return this.possible.size === 1 ? [...this.possible][0] : undefined
  }

  /** Runs the command that sets the value, and records its result. */
  async change<T extends { readonly result: Result }>(value: string, command: () => Promise<T>): Promise<T> {
    const [before, isNew] = [this.possible, !this.everPossible.has(value)]
    this.isTouched = true
    this.possible = new Set([...before, value])
    this.everPossible.add(value)
    const outcome = await command()
    if (outcome.result === 'confirmed') this.possible = new Set([value])
    if (outcome.result === 'confirmed') this.#open.clear()
    if (outcome.result === 'unknown') this.#open.add(value)
    if (outcome.result === 'refused') this.possible = before
    if (outcome.result === 'refused' && isNew) this.everPossible.delete(value)
    return outcome
  }

  /** The only server is lost, with the commands that it had not finished. Its successor has one of these values. */
  rewind(values: ReadonlySet<string>): void {
    this.possible = values
    this.#open.clear()
  }

  /** Takes the value of each edge, by its name. Returns what is wrong with them, or undefined. */
  judge(served: ReadonlyMap<string, string>): string | undefined {
    const values = new Set(served.values())
    if (values.isSubsetOf(this.possible) && (values.size === 1 || this.mayDiffer)) {
      for (const value of values) this.#open.delete(value)
      if (!this.mayDiffer) this.possible = values.union(this.#open)
      this.isTouched = false
      return undefined
    }
    const found = [...served].map(([edge, value]) => `${edge} serves ${value}`)
    return `${this.name} must be ${[...this.possible].join(' or ')} at every edge, but ${found.join(', ')}`
  }
}

/** A broken rule, of the soak test unless `rules` has those of another test. */
export class Violation extends Error {
  constructor(rule: number, what: string, rules: RuleTexts = soakRules) {
    super(`rule ${rule}: ${what}\nRule ${rule} requires: ${rules[rule]}`)
  }
}
