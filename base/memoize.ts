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
