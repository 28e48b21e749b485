// Keeps the deny list of workers current: the rules in shared memory, and what they mean for each site.

import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import { contentTopics as topics } from './content-topics.ts'

/** A root becomes denied without an event when the last other name that points to it expires. */
const recheckMs = 5000

export function shareDenyList(
  group: ThreadGroup,
  { denied, onDenyListChange }: Pick<ContentPart, 'denied' | 'onDenyListChange'>,
): void {
  const checked = new Set<string>()
  let list = denied.list
  let roots: ReadonlySet<string> = new Set()
  let recheck: NodeJS.Timeout | undefined
  const update = (): void => {
    clearTimeout(recheck)
    if (denied.sites().size > 0) recheck = setTimeout(update, recheckMs).unref()
    const before = { list, roots }
    list = denied.list
    roots = new Set([...denied.sites().values()].filter(root => denied.hasRoot(root)))
    const hasOtherRoots = roots.symmetricDifference(before.roots).size > 0
    if (checked.size === 0 && list === before.list && !hasOtherRoots) return
    void group.broadcast(topics.denyUpdate, {
      pathRules: Array.from(checked, label => [label, denied.pathRules.get(label)] as const),
      ...(list !== before.list && { list: runToEnd(list.pack()) }),
      ...(hasOtherRoots && { roots }),
    })
    checked.clear()
  }
  update()
  denied.onCheck(label => {
    if (checked.size === 0) queueMicrotask(update)
    checked.add(label)
  })
  onDenyListChange(() => {
    update()
    return group.broadcast(topics.denyListChanged, undefined)
  })
  group.each(link =>
    link.send(topics.denyUpdate, { list: runToEnd(list.pack()), pathRules: [...denied.pathRules], roots }),
  )
  group.handle(topics.partialRoot, root => denied.markPartial(root))
}
