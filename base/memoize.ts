// Values that are computed when they are needed, and then kept.

/** Defers a costly constant, which would otherwise delay every command that imports its module. */
export function onFirstUse<Result extends object>(compute: () => Result): () => Result {
  let result: Result | undefined
  return () => (result ??= compute())
}

/** Computes a value from another one, and again only when the source returns another object. */
export function memoize<Source, Result>(
  source: () => Source,
  compute: (source: Source) => Result,
): () => Result {
  let known: { readonly source: Source; readonly result: Result } | undefined
  return () => {
    const now = source()
    if (known === undefined || known.source !== now) known = { source: now, result: compute(now) }
    return known.result
  }
}

/** As `memoize`, for a value that is computed from two others. */
export function memoizePair<First, Second, Result>(
  first: () => First,
  second: () => Second,
  compute: (first: First, second: Second) => Result,
): () => Result {
  let known: { readonly first: First; readonly second: Second; readonly result: Result } | undefined
  return () => {
    const firstNow = first()
    const secondNow = second()
    if (known === undefined || known.first !== firstNow || known.second !== secondNow)
      known = { first: firstNow, second: secondNow, result: compute(firstNow, secondNow) }
    return known.result
  }
}
