// A button whose dialog runs commands.

import type { ActionState } from '../wallet/action.tsx'
import type { FormValues } from './fields.tsx'
import { ActionButton, type ButtonProps } from './operation-button.tsx'

interface CommandButtonProps<Result> extends ButtonProps<Result> {
  /** The visitor sees a difference before anything is saved: that of `--dry-run`, or the lines of this function. */
  readonly review?: 'dry-run' | ((values: FormValues) => readonly string[])
}

export function CommandButton<Result>(props: CommandButtonProps<Result>) {
  const { command, review } = props
  const dryRun = async (values: FormValues, action: ActionState) => {
    const [request] = [command(values)].flat()
    const options = { ...request!.options, 'dry-run': true }
    return (await action.run<{ difference: string[] }>('command', { ...request, options }))?.difference
  }
  const run = async (values: FormValues, action: ActionState) => {
    let result: Result | undefined
    for (const request of [command(values)].flat()) {
      result = await action.run<Result>('command', request)
      if (result === undefined) break
    }
    return result
  }
  return <ActionButton {...props} run={run} review={review === 'dry-run' ? dryRun : review} />
}
