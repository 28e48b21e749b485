// Folds a list of steps into one function, so that the order of a request is a list in one file.
//
// A step receives the input and the following steps, and returns its own response or theirs. Steps never
// write to the connection, so no step can answer a request twice.

export type Step<In, Out> = (input: In, next: (input: In) => Out) => Out

/** Composes the steps once, at startup. Each step that a request reaches then costs one call. */
export function joinSteps<In, Out>(
  steps: readonly Step<In, Out>[],
  end: (input: In) => Out,
): (input: In) => Out {
  return steps.reduceRight<(input: In) => Out>((next, step) => input => step(input, next), end)
}
