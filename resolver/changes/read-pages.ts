// Collects the pages in which an edge gives its changes. A part of a log would be a zone that its owner never made.

import { Fault } from '../../base/fault.ts'
import type { SignedChange } from './signed-change.ts'

interface Page {
  readonly changes?: readonly SignedChange[] | undefined
  /** Absent on the last page. */
  readonly next?: number | undefined
}

/** Minimum size of the changes on every page but the last. */
export const pageBytes = 256 * 1024

/** Returns the last page with the changes of all. Faults: bytes/too-large, bytes/malformed, and those of `ask`. */
export async function readPages<P extends Page>(
  bytesMax: number,
  ask: (from: number) => Promise<P>,
): Promise<P & { changes: SignedChange[]; pages: number }> {
  const changes: SignedChange[] = []
  let bytes = 0
  for (let [from, pages] = [0, 1]; ; pages++) {
    const page = await ask(from)
    for (const change of page.changes ?? []) {
      changes.push(change)
      bytes += change.body.length
    }
    if (page.next === undefined) return { ...page, changes, pages }
    if (bytes > bytesMax)
      throw new Fault('bytes/too-large', `an edge has more than ${bytesMax} bytes of changes`)
    if (bytes < pages * pageBytes) throw new Fault('bytes/malformed', 'a page of changes is too short')
    from = page.next
  }
}
