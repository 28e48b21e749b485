// The kinds of operations that replace or delete something. Each takes as `shown` what its dialog has shown, and is
// refused if that has changed.

import * as v from 'valibot'
import type { Infer, InferInput } from '../../../base/schema.ts'
import { digestOf, requireShown } from '../../../client/operations/shown-plan.ts'
import { requireYes } from '../../../client/operations/signed-request.ts'
import {
  type Checked,
  type Definition,
  type Fields,
  type Input,
  type Operation,
  type OperationContext,
  text,
} from './operation.ts'

type Request = OperationContext['request']

interface Replaced<Given extends Fields, Shown extends v.GenericSchema> {
  /** The fields that are compared, of an item as the page has read it. Null means that the page has shown none. */
  readonly shown: Shown
  /** Returns the name of the item, which begins a sentence. */
  what(input: Infer<Input<Given>>): string
  /** Reads the item as it is now. */
  current(input: Infer<Input<Given>>, request: Request): Promise<NoInfer<InferInput<Shown>> | undefined>
  /** Returns the question for a dialog that adds an item, and finds one. Without it, that is refused. */
  question?(input: Infer<Input<Given>>): string
}

const reopen = 'Close this dialog, look at it again, and repeat your change.'

/** A change of an item that the page has shown. Fault input/declined. */
export function replacement<Given extends Fields, Shown extends v.GenericSchema, Result>(
  row: Replaced<Given, Shown> &
    Omit<Definition<Given, Result>, 'run'> &
    Pick<Definition<Given & { shown: Shown }, Result>, 'run'>,
) {
  async function run(input: Infer<Input<Given>> & { shown: unknown }, context: OperationContext) {
    const { request } = context
    const read = async (): Promise<unknown> => {
      const found = await row.current(input, { ...request, onProgress() {}, onWarning() {} })
      return found === undefined ? null : v.parse(row.shown, found)
    }
    let { shown } = input
    const requireSame = (now: unknown): void => {
      const change = shown === null ? 'exists already' : 'has changed since the page showed it'
      requireShown(digestOf(shown), now, `${row.what(input)} ${change}.`, reopen)
    }
    // The visitor can take any time to answer.
    const ask: Request['ask'] = async question => {
      const isYes = await request.ask(question)
      if (isYes && shown !== null) requireSame(await read())
      return isYes
    }
    const found = await read()
    if (shown === null && found !== null && row.question !== undefined) {
      shown = found
      await requireYes({ ask }, row.question(input))
    } else requireSame(found)
    return await row.run(input as never, { ...context, request: { ...request, ask } })
  }
  const input = v.strictObject({ ...row.input, shown: row.shown })
  type Row = Operation<Given & { shown: Shown }, Result, 'replacement'> &
    Pick<Replaced<Given, Shown>, 'current'>
  return { ...row, kind: 'replacement', input, run } as unknown as Checked<Result, Row>
}

const digest = v.optional(text(64))

/** Refuses the change unless `plan` is the one that the visitor has reviewed. */
type RequireReviewed = (plan: unknown) => void

/**
 * A change whose dialog shows a plan first. `shown` is the digest of that plan, which only a dry run may omit. Fault
 * input/declined.
 */
export function reviewed<Given extends Fields, Result>(row: {
  readonly input: Given
  /** The message for another plan. */
  readonly refusal: string
  readonly hint?: string
  run(input: Infer<Input<Given>>, context: OperationContext, onPlan: RequireReviewed): Promise<Result>
}) {
  async function run(input: { shown?: string; dryRun?: boolean }, context: OperationContext) {
    const onPlan: RequireReviewed = plan => {
      if (!input.dryRun) requireShown(input.shown, plan, row.refusal, row.hint)
    }
    if (input.shown === undefined) onPlan(null)
    return await row.run(input as never, context, onPlan)
  }
  const input = v.strictObject({ ...row.input, shown: digest })
  type Row = Operation<Given & { shown: typeof digest }, Result, 'reviewed'>
  return { kind: 'reviewed', input, run } as unknown as Checked<Result, Row>
}
