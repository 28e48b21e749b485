// The deny list in a worker (share-deny-list.ts).

import type { Link } from '../../base/io/threads/link.ts'
import { DenyChecks } from '../../content/deny/deny-checks.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { contentTopics as topics } from './content-topics.ts'

const reportedMax = 1000

export class WorkerDenyList extends DenyChecks {
  readonly #link: Link
  readonly #subscribers: (() => void)[] = []
  /** Roots that the main thread knows to be partial. */
  readonly #reported = new Set<string>()
  #roots: ReadonlySet<string> = new Set()

  constructor(link: Link) {
    super()
    this.#link = link
    link.handle(topics.denyUpdate, ({ list, pathRules, roots }) => {
      if (list !== undefined) this.replaceList(new DenyList(list))
      for (const [label, rules] of pathRules) this.setPathRules(label, rules)
      this.#roots = roots ?? this.#roots
      this.#reported.clear()
    })
    link.handle(topics.denyListChanged, () => {
      for (const subscriber of this.#subscribers) subscriber()
    })
  }

  /** Calls `subscriber` when other rules are in force. */
  onChange(subscriber: () => void): void {
    this.#subscribers.push(subscriber)
  }

  hasRoot(root: string): boolean {
    return this.#roots.has(root)
  }

  markPartial(root: string): void {
    if (this.#reported.has(root)) return
    if (this.#reported.size >= reportedMax) this.#reported.clear()
    this.#reported.add(root)
    this.#link.send(topics.partialRoot, root)
  }
}
