// A modal dialog. It exists only while it is open, so each use begins with empty fields.

import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef } from 'preact/hooks'

interface DialogProps {
  readonly title: string
  readonly onClose: () => void
  /** While true, Escape does not close the dialog, which may be about to show a secret for the only time. */
  readonly isBusy?: boolean
  /** `close` gives the focus back to the button that opened the dialog. */
  readonly children: (close: () => void) => ComponentChildren
}

export function Dialog({ title, onClose, isBusy, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const id = useId()
  useLayoutEffect(() => dialog.current!.showModal(), [])
  return (
    <dialog ref={dialog} aria-labelledby={id} closedby={isBusy ? 'none' : 'closerequest'} onClose={onClose}>
      <h2 id={id}>{title}</h2>
      {children(() => dialog.current?.close())}
    </dialog>
  )
}

interface PlainDialogProps extends Omit<DialogProps, 'children'> {
  readonly closeLabel?: string
  readonly children: ComponentChildren
}

/** Renders a dialog that runs no command and has only a close button. */
export function PlainDialog({ children, closeLabel = 'Close', ...props }: PlainDialogProps) {
  return (
    <Dialog {...props}>
      {close => (
        <div class="stack">
          {children}
          <div class="buttons">
            <button type="button" onClick={close}>
              {closeLabel}
            </button>
          </div>
        </div>
      )}
    </Dialog>
  )
}
