// Fields of forms, and texts that the visitor takes away.

import type { ComponentChildren, InputHTMLAttributes } from 'preact'
import { useId } from 'preact/hooks'
import { toast } from './toasts.tsx'

type FieldProps = Pick<
  InputHTMLAttributes,
  'placeholder' | 'required' | 'readOnly' | 'min' | 'max' | 'step' | 'minLength'
> & {
  readonly label: string
  readonly name: string
  readonly hint?: ComponentChildren
  readonly value?: string | number | undefined
  readonly type?: 'text' | 'number' | 'password'
  /** Number of rows, for a multi-line field. */
  readonly rows?: number
  /** Options as value and title, for a select field. */
  readonly choices?: readonly (readonly [string, string])[]
}

export function Field({ label, hint, value = '', rows, choices, type = 'text', ...own }: FieldProps) {
  const id = useId()
  const shared = { ...own, id, 'aria-describedby': hint ? `${id}-hint` : undefined }
  const typed = {
    ...shared,
    defaultValue: `${value}`,
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: false,
  } as const
  const control = choices ? (
    <select {...shared}>
      {choices.map(([one, title]) => (
        <option
          key={one}
          value={one}
          ref={option => void option?.toggleAttribute('selected', one === `${value}`)}
        >
          {title}
        </option>
      ))}
    </select>
  ) : rows ? (
    <textarea {...typed} rows={rows} />
  ) : (
    <input {...typed} type={type as 'text'} />
  )
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {control}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

type CheckProps = Pick<FieldProps, 'name' | 'label'> & { readonly isOn?: boolean | undefined }

export function Check({ name, label, isOn }: CheckProps) {
  return (
    <label class="check">
      <input type="checkbox" name={name} defaultChecked={isOn} /> {label}
    </label>
  )
}

/** An unchecked box has no value. */
export type FormValues = Readonly<Record<string, string | undefined>>

export function valuesOf(form: HTMLFormElement): FormValues {
  return Object.fromEntries(
    [...new FormData(form)].map(([name, value]) => [name, `${value}`.replaceAll('\r\n', '\n')]),
  )
}

/** Makes a handler for `onSubmit`. */
export function submitting(use: (values: FormValues, form: HTMLFormElement) => void) {
  return (event: SubmitEvent): void => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    use(valuesOf(form), form)
  }
}

/** `search` gets the text in lower case. */
export function Search({
  label,
  search,
}: {
  readonly label: string
  readonly search: (text: string) => void
}) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      onInput={event => search(event.currentTarget.value.toLowerCase())}
    />
  )
}

export function Copyable({ text }: { readonly text: string }) {
  const copy = ({ currentTarget }: { readonly currentTarget: HTMLElement }): void => {
    getSelection()?.selectAllChildren(currentTarget.previousElementSibling!)
    // Only pages of a secure origin have the clipboard. The text stays selected otherwise.
    navigator.clipboard?.writeText(text).then(
      () => toast('Copied.'),
      () => {},
    )
  }
  return (
    <div class="copyable">
      <code>{text}</code>
      <button type="button" class="small" onClick={copy}>
        Copy
      </button>
    </div>
  )
}

export function download(name: string, content: BlobPart): void {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }))
  Object.assign(document.createElement('a'), { href, download: name }).click()
  window.setTimeout(() => URL.revokeObjectURL(href), 60_000)
}
