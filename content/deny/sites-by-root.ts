// Labels with their roots, searchable in both directions.

const noLabels: ReadonlySet<string> = new Set()

export class SitesByRoot {
  readonly rootByLabel = new Map<string, string>()
  readonly #labels = new Map<string, Set<string>>()

  labelsOf(root: string): ReadonlySet<string> {
    return this.#labels.get(root) ?? noLabels
  }

  set(label: string, root: string): void {
    this.rootByLabel.set(label, root)
    this.#labels.set(root, (this.#labels.get(root) ?? new Set<string>()).add(label))
  }

  delete(label: string): void {
    const root = this.rootByLabel.get(label)
    if (root === undefined) return
    this.rootByLabel.delete(label)
    const labels = this.#labels.get(root)!
    labels.delete(label)
    if (labels.size === 0) this.#labels.delete(root)
  }
}
