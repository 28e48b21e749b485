// Looks inside valibot's schemas, for the reference of the HTTP API and the recordings of releases.

/** The members of valibot's schemas and actions that describe a value. */
export interface Part {
  readonly kind: string
  readonly type: string
  readonly pipe?: readonly Part[]
  readonly wrapped?: Part
  readonly item?: Part
  readonly value?: Part
  readonly entries?: Readonly<Record<string, Part>>
  readonly options?: readonly (string | Part)[]
  readonly literal?: unknown
  readonly default?: unknown
  readonly fallback?: unknown
  readonly description?: string
  readonly requirement?: unknown
}

/** Lists a schema with all that it wraps or pipes, from the outside in. */
export function partsOf(schema: Part): Part[] {
  if (schema.pipe !== undefined) return schema.pipe.flatMap(partsOf)
  return schema.wrapped === undefined ? [schema] : [schema, ...partsOf(schema.wrapped)]
}

/** The last schema of a pipe states what the value means, such as the number in a parameter. */
export const coreOf = (schema: Part): Part => partsOf(schema).findLast(({ kind }) => kind === 'schema')!
