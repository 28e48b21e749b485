// Binary search over anything that has positions.

/**
 * Returns the first index below `count` for which `isReached` holds, or else `count`. It must hold for all later
 * indexes too.
 */
export function firstIndex(count: number, isReached: (index: number) => boolean): number {
  let low = 0
  let high = count
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isReached(middle)) high = middle
    else low = middle + 1
  }
  return low
}
