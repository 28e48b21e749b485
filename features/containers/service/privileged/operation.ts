// The form of an operation that an edge may ask of the hosting runtime, the part of hosting that runs as root.
//
// The caller may be a hijacked edge. So a request has only names and numbers with strict schemas, and never a path, a
// process ID, a command line of the machine, a mount option or an option of Podman.

import type { Log } from '../../../../base/io/log.ts'
import type { Infer, Schema } from '../../../../base/schema.ts'

export interface OperationDefinition {
  readonly request: Schema
  /** Absent if the operation returns nothing. */
  readonly response?: Schema
}

export type Operation<D extends OperationDefinition = OperationDefinition> = D & { readonly name: string }
export type ResultOf<D> = D extends { response: infer S extends Schema } ? Infer<S> : undefined
export type OutputName = 'output' | 'errorOutput'

/** Every operation may use byte streams in both directions while it runs. */
export interface Call {
  /** Throws Fault net/unreachable if the caller breaks off before the end of its input. */
  readonly input: AsyncIterable<Uint8Array>
  /** Resolves when the caller can take more. Fault net/unreachable. */
  send(bytes: Uint8Array, to?: OutputName): Promise<void>
  /** Aborts when the caller has gone, or the runtime stops. */
  readonly signal: AbortSignal
}

export interface Handler {
  readonly operation: Operation
  run(request: never, call: Call): unknown
}

/** What the parts of the runtime know of their process. */
export interface RuntimeContext {
  /** Folder with the images and volumes, writable only by root. */
  readonly folder: string
  /** Only root can write to this folder, and only root and the edge can enter it. It is empty after a reboot. */
  readonly socketsFolder: string
  /** A socket that the edge opens needs this group and the mode 0o660. */
  readonly edgeGroupId: number
  readonly log: Log
}

export interface RuntimeParts {
  readonly handlers: readonly Handler[]
  /** Ends all containers, and unmounts all disks. Volumes keep their data, and later operations work. */
  endAll(): Promise<void>
}

/** Gives each row the name `group.key`. */
export function defineOperations<const Rows extends Record<string, OperationDefinition>>(
  group: string,
  rows: Rows,
): { readonly [Key in keyof Rows]: Operation<Rows[Key]> } {
  const named = Object.entries(rows).map(([key, row]) => [key, { ...row, name: `${group}.${key}` }])
  return Object.fromEntries(named)
}

type Returned<D> = D extends { response: Schema } ? ResultOf<D> | Promise<ResultOf<D>> : unknown

/** Pairs every operation of a table with its function. */
export function handle<Table extends Record<string, Operation>>(
  table: Table,
  functions: NoInfer<{
    readonly [Key in keyof Table]: (request: Infer<Table[Key]['request']>, call: Call) => Returned<Table[Key]>
  }>,
): Handler[] {
  return Object.entries(table).map(([key, operation]) => ({ operation, run: functions[key]! }))
}
