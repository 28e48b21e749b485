// A place to drop files on. A click or the keyboard chooses them instead.

import type { InputHTMLAttributes, RenderableProps } from 'preact'
import { useState } from 'preact/hooks'
import { Icon } from './icon.tsx'

interface DropZoneProps {
  readonly drop: (data: DataTransfer) => void
  readonly choose: (files: FileList) => void
  readonly input: Pick<InputHTMLAttributes, 'name' | 'multiple'> & { readonly webkitdirectory?: boolean }
}

export function DropZone({ drop, choose, input, children }: RenderableProps<DropZoneProps>) {
  const [isOver, setOver] = useState(false)
  return (
    <label
      class={isOver ? 'folder over' : 'folder'}
      onDragOver={event => {
        event.preventDefault()
        setOver(true)
      }}
      onDragLeave={() => setOver(false)}
      onDrop={event => {
        event.preventDefault()
        setOver(false)
        if (event.dataTransfer) drop(event.dataTransfer)
      }}
    >
      <Icon name="publish" />
      {children}
      <input
        type="file"
        {...input}
        onChange={({ currentTarget }) => {
          choose(currentTarget.files!)
          // The same file may be chosen again after a correction.
          currentTarget.value = ''
        }}
      />
    </label>
  )
}
