// Schedules the verification of stored blocks, so that damage on the disk is found before a visitor needs the block.
//
// All blocks are checked in the order of their CIDs, which is random on the disk, at a steady rate, again and again.
// The position is a CID, so it survives a restart and any change of the store. Verification on read is not sufficient:
// damage to a block that nobody reads stays undetected until the last good copy elsewhere is gone. (Bairavasundaram
// and others, "An Analysis of Latent Sector Errors in Disk Drives", SIGMETRICS 2007.)

export interface Scrub {
  /** The next block to check; undefined before `nextAt` and without blocks. */
  next(now: number): string | undefined
  /** Reports the size of the block that was checked last. */
  checked(sizeBytes: number, now: number): void
  nextAt(): number
  /** The last CID that was checked, for the next run. */
  position(): string
}

export type ScrubOptions = {
  readonly keys: () => readonly string[]
  readonly bytesPerS: number
  /** Minimum time between the starts of two passes, so that a small store is not read all day. */
  readonly passMsMin: number
  readonly position?: string
}

export function createScrub(options: ScrubOptions, now: number): Scrub {
  let position = options.position ?? ''
  const rest = (): string[][] => withKeys([options.keys().filter(key => key > position)])
  let left = rest()
  let passAt = now
  let nextAt = now
  return {
    next(now) {
      if (now < nextAt) return undefined
      if (left.length === 0) {
        nextAt = Math.max(now, passAt + options.passMsMin)
        if (now < nextAt) return undefined
        position = ''
        left = rest()
        passAt = now
        nextAt = now + (left.length === 0 ? options.passMsMin : 0)
      }
      const key = takeFirst(left)
      position = key ?? position
      return key
    },
    checked(sizeBytes, now) {
      nextAt = now + (1000 * sizeBytes) / options.bytesPerS
    },
    nextAt: () => nextAt,
    position: () => position,
  }
}

const withKeys = (parts: readonly string[][]): string[][] => parts.filter(part => part.length > 0)

/**
 * Removes the lowest key. Each part is unsorted, and has lower keys than the parts before it. This is a quicksort in
 * steps, because sorting a whole store at once would hold up gossip and the calls of workers.
 */
function takeFirst(parts: string[][]): string | undefined {
  for (;;) {
    const part = parts.pop()
    if (part === undefined || part.length === 1) return part?.[0]
    const pivot = part[part.length >> 1]!
    parts.push(...withKeys([part.filter(key => key > pivot), [pivot], part.filter(key => key < pivot)]))
  }
}
