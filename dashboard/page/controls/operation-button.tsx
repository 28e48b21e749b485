// The one way in which the page changes something: a button opens a dialog that says what will happen, and then runs
// an operation. The dialog shows its steps, questions and warnings, and the command that does the same.

import { type ComponentChildren, createContext } from 'preact'
import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { InputOf, NameOfKind, OperationName, ResultOf } from '../../server/operations/all-operations.ts'
import { untilReloaded, useStillPage } from '../use-refresh.tsx'
import { ActionSteps, type Perform, useAction } from '../wallet/action.tsx'
import { YesButton } from '../wallet/question.tsx'
import { type CommandRequest, lineOf } from './command-line.ts'
import { Dialog } from './dialog.tsx'
import { Copyable, Field, type FormValues, submitting, valuesOf } from './fields.tsx'
import { Difference } from './lists.tsx'
import { useOnChange } from './on-change.tsx'
import { type SiteAction, useMay } from './site-rights.tsx'
import { Warnings } from './states.tsx'
import { toast } from './toasts.tsx'

interface ButtonProps<Result> {
  readonly label: string
  readonly class?: string
  readonly title: string
  /** Label of the confirm button. */
  readonly confirm?: string
  readonly isDangerous?: boolean
  /** Permission on the site without which the button is hidden. */
  readonly needs?: SiteAction
  /** True while the dialog cannot be confirmed. */
  readonly isWaiting?: boolean
  /** Text that the visitor must type to confirm. */
  readonly typed?: string
  /** Equivalent terminal commands, for display only. */
  readonly command: (values: FormValues) => CommandRequest | readonly CommandRequest[]
  /** Warnings keep the dialog open. */
  readonly warningsOf?: (result: Result) => readonly string[]
  /** Success message. A string is shown briefly; anything else stays in the dialog until it is closed. */
  readonly done: string | ((result: Result) => ComponentChildren)
  readonly children: ComponentChildren
}

interface Review {
  readonly difference: readonly string[]
  /** Digest of the review. The server refuses any change that does not match it. */
  readonly digest?: string
}

type Replacement = NameOfKind<'replacement'>
type FormInput<Name extends OperationName> = Name extends Replacement
  ? Omit<InputOf<Name>, 'shown'>
  : InputOf<Name>

type OperationButtonProps<Name extends OperationName> = CommonProps<Name> &
  ([Name] extends [Replacement]
    ? {
        /**
         * The item that is replaced or deleted, as the page shows it. The dialog waits while it is undefined, and then
         * keeps it. With `inside`, a part of the dialog reads it and calls `useShown`.
         */
        readonly shown: InputOf<Name>['shown'] | 'inside' | undefined
      }
    : { readonly shown?: never })

const ShownContext = createContext((_: unknown): void => {})

/** Tells the dialog what it shows of the item that it replaces. */
export function useShown(item: object | undefined): void {
  const show = useContext(ShownContext)
  useEffect(() => show(item), [item === undefined])
}

interface CommonProps<Name extends OperationName> extends ButtonProps<ResultOf<Name>> {
  readonly operation: Name
  /** Several inputs run in order, until one fails. `shown` is the digest of the review. */
  readonly input: (values: FormValues, shown: string) => FormInput<Name> | FormInput<Name>[]
  /** Returns the diff to show before anything is saved. */
  readonly review?: (values: FormValues, perform: Perform) => Review | Promise<Review | undefined>
  /** A part of the input that is no field of the form. The review ends when it changes. */
  readonly subject?: unknown
  /** Called on failure to reload the dialog, whose stale content may be the cause. */
  readonly onFailure?: () => void
}

type DialogProps<Name extends OperationName> = CommonProps<Name> & { readonly shown?: unknown }

export function OperationButton<Name extends OperationName>(props: OperationButtonProps<Name>) {
  const [isOpen, setOpen] = useState(false)
  const { label, title, class: kind, needs } = props
  if (!useMay(needs)) return null
  return (
    <>
      <button
        type="button"
        class={kind}
        title={title}
        aria-haspopup="dialog"
        onClick={() => untilReloaded().then(() => setOpen(true))}
      >
        {label}
      </button>
      {isOpen && <OperationDialog<Name> {...(props as DialogProps<Name>)} onClose={() => setOpen(false)} />}
    </>
  )
}

function OperationDialog<Name extends OperationName>(
  props: DialogProps<Name> & { readonly onClose: () => void },
) {
  const { title, label, confirm = label, isDangerous, typed, command, review, done, onClose } = props
  useStillPage()
  const [inside, setInside] = useState<unknown>()
  const seen = useRef<unknown>(undefined)
  if (seen.current === undefined) seen.current = props.shown === 'inside' ? inside : props.shown
  const action = useAction()
  const { question } = action
  const onChange = useOnChange()
  const form = useRef<HTMLFormElement>(null)
  const hasStarted = useRef(false)
  const [values, setValues] = useState<FormValues>()
  const [reviewed, setReviewed] = useState<Review>()
  const difference = reviewed?.difference
  const [outcome, setOutcome] = useState<{
    readonly shown: ComponentChildren
    readonly warnings: readonly string[]
  }>()
  const requestsOf = (given: FormValues): CommandRequest[] => [command(given)].flat()
  const isToReview = review !== undefined && difference === undefined

  const submit = async (given: FormValues, close: () => void): Promise<void> => {
    if (isBlocked || outcome !== undefined) return
    if (isToReview) {
      const found = await review(given, action.perform)
      // The list behind the dialog may be out of date, and is read again when it closes.
      hasStarted.current ||= found === undefined
      return setReviewed(found)
    }
    hasStarted.current = true
    const input = props.input(given, reviewed?.digest ?? '')
    let result: ResultOf<Name> | undefined
    for (const one of Array.isArray(input) ? input : [input]) {
      result = await action.perform(props.operation, { shown: seen.current, ...one } as InputOf<Name>)
      if (result === undefined) break
    }
    if (result === undefined) {
      setReviewed(undefined)
      return props.onFailure?.()
    }
    const shown = typeof done === 'string' ? done : done(result)
    const warnings = props.warningsOf?.(result) ?? []
    if (typeof shown !== 'string' || action.hasWarned() || warnings.length > 0)
      return setOutcome({ shown, warnings })
    toast(shown)
    close()
  }
  const edited = (): void => {
    setValues(valuesOf(form.current!))
    setReviewed(undefined)
  }
  useEffect(() => setReviewed(undefined), [props.subject])
  // A link in the dialog, or a newer list behind it, also ends the dialog.
  useLayoutEffect(() => {
    return () => {
      if (hasStarted.current) onChange()
    }
  }, [])
  const isBlocked =
    props.isWaiting ||
    ('shown' in props && seen.current === undefined) ||
    action.isRunning ||
    difference?.length === 0 ||
    (typed !== undefined && values?.['typed'] !== typed)
  return (
    <Dialog title={title} isBusy={action.isRunning && !question} onClose={onClose}>
      {close => (
        <form ref={form} onInput={edited} onSubmit={submitting(given => submit(given, close))}>
          {outcome ? (
            <div class="stack" role="status">
              {typeof outcome.shown === 'string' ? <p>{outcome.shown}</p> : outcome.shown}
              <Warnings texts={outcome.warnings} />
            </div>
          ) : (
            <fieldset class="stack" disabled={action.isRunning}>
              <ShownContext value={setInside}>{props.children}</ShownContext>
              {typed !== undefined && <Field name="typed" label={`Type ${typed} to confirm`} />}
            </fieldset>
          )}
          <div aria-live="polite">{difference && !outcome && <Difference lines={difference} />}</div>
          <ActionSteps action={action} />
          {!outcome && (
            <details onToggle={() => setValues(before => before ?? valuesOf(form.current!))}>
              <summary>The same in a terminal</summary>
              {values && <Copyable text={requestsOf(values).map(lineOf).join(' && ')} />}
            </details>
          )}
          <div class="buttons">
            <button type="button" onClick={close}>
              {outcome || (hasStarted.current && !question) ? 'Close' : 'Cancel'}
            </button>
            {question && <YesButton question={question} isDangerous={isDangerous} />}
            {!outcome && !question && (
              <button
                type="submit"
                class={isDangerous && !isToReview ? 'main danger' : 'main'}
                disabled={isBlocked}
              >
                {isToReview ? 'Review' : confirm}
              </button>
            )}
          </div>
        </form>
      )}
    </Dialog>
  )
}
