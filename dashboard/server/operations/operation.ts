// A row of the table of operations (docs/design/code.md), and the inputs that rows share.
//
// Each row chooses a kind, and so says whether it needs to know what the visitor has seen. replacement.ts has the two
// kinds that do.

import * as v from 'valibot'
import type { Infer } from '../../../base/schema.ts'
import type { CheckResult } from '../../../client/checks/check-result.ts'
import type { SignedRequest } from '../../../client/operations/signed-request.ts'
import type { EdgeOptions } from '../../../client/server/edge-settings.ts'
import type { WalletChoice } from '../../../client/wallet/network-chain.ts'

export interface OperationContext {
  /** Has the network of the dashboard, the visitor's signer, and callbacks that reach the page. */
  readonly request: Required<Omit<SignedRequest, 'passphrase' | 'onEarlier'>>
  /** The same network and signer, for checks that also read the settings of this machine's edge. */
  readonly commandOptions: WalletChoice
  /** Sends lines of a log to the page. */
  readonly onLines: (lines: readonly object[]) => void
  /** Resolves when the page has read all lines. */
  readonly drained: () => Promise<void>
  /** Aborted when the page disconnects. */
  readonly signal: AbortSignal
}

export interface ServerContext extends OperationContext {
  /** Names the data folder and the settings of the edge at `input.server`. */
  readonly server: EdgeOptions
  /** Runs the checks of `inxt doctor` on that edge. */
  readonly checkServer: () => Promise<CheckResult[]>
}

export type Fields = v.ObjectEntries
export type Input<Given extends Fields> = v.StrictObjectSchema<Given, undefined>

export interface Operation<Given extends Fields = Fields, Result = unknown, Kind = string> {
  readonly kind: Kind
  readonly input: Input<Given>
  /**
   * Usually edges and contracts decide what the visitor's signature allows. An operation that uses keys or files of
   * this machine needs more: the `owner` of `input.site`, the `local` user who has the machine's wallet file, or the
   * `operator` of the edge at `input.server`.
   */
  readonly needs?: 'owner' | 'local' | 'operator'
  run(input: Infer<Input<Given>>, context: ServerContext): Promise<Result>
}

type AsJson<T> = T extends bigint | Uint8Array | ((...all: never[]) => unknown)
  ? never
  : T extends object
    ? { readonly [Key in keyof T]: AsJson<T[Key]> }
    : T

/** The table does not compile with a result that JSON would change. */
export type Checked<Result, Row> = [Result] extends [AsJson<Result>] ? Row : 'the result must be JSON'

/** No input may be taken for a file, a wallet or an endpoint of this machine. */
export interface Definition<Given extends Fields, Result> {
  readonly input: Given
  readonly needs?: 'local' | ('site' extends keyof Given ? 'owner' : never)
  run(input: Infer<Input<Given>>, context: OperationContext): Promise<Result>
}

function ofKind<Kind extends string>(kind: Kind) {
  return <Given extends Fields, Result>(row: Definition<Given, Result>) =>
    ({ ...row, kind, input: v.strictObject(row.input) }) as Checked<Result, Operation<Given, Result, Kind>>
}

/** An operation that changes nothing, so that a page may repeat it. */
export const reading = ofKind('reading')

/** A change that cannot destroy the work of a colleague. all-operations.test.ts has the reason for each. */
export const unconditional = ofKind('unconditional')

export const text = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax))

const server = text(64)

/** An operation on an edge of this machine. Its input also has `server`, the address of that edge. */
export function serverOperation<Given extends Fields, Result, Kind extends 'reading' | 'unconditional'>(row: {
  readonly kind: Kind
  readonly input: Given
  run(input: Infer<Input<Given>>, context: ServerContext): Promise<Result>
}) {
  const input = v.strictObject({ ...row.input, server })
  type Row = Operation<Given & { server: typeof server }, Result, Kind>
  return { ...row, input, needs: 'operator' } as unknown as Checked<Result, Row>
}

export const site = v.pipe(v.string(), v.regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'must be a name such as my-blog'))

export const domain = text(255)

export const whole = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max))

export const listOf = <Item extends v.GenericSchema>(item: Item, lengthMax = 500) =>
  v.pipe(v.array(item), v.maxLength(lengthMax))

export const flag = v.optional(v.boolean(), false)
