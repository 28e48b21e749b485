// A button that acts on a devnet, and then becomes the button that undoes the action.

import type { RenderableProps } from 'preact'

interface DevnetButtonProps {
  readonly class: string
  readonly label?: string
  readonly isDisabled: boolean
  readonly press: () => void
}

export function DevnetButton(props: RenderableProps<DevnetButtonProps>) {
  const { class: kind, label, isDisabled, press, children } = props
  return (
    <button
      type="button"
      class={kind}
      aria-label={label}
      // A disabled button would lose the focus.
      aria-disabled={isDisabled}
      // The second click of a double click would undo the first one.
      onClick={({ detail }) => detail <= 1 && !isDisabled && press()}
    >
      {children}
    </button>
  )
}
