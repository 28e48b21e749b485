// A form field named `client`, which suggests the clients and also takes an IP address.

import { useId } from 'preact/hooks'
import { useSettings } from './lists.tsx'

export function ClientField({
  label,
  placeholder,
}: {
  readonly label: string
  readonly placeholder: string
}) {
  const clients = useSettings().answer?.clients ?? []
  const id = useId()
  return (
    <label class="fills">
      {label}
      <input name="client" list={id} placeholder={placeholder} autocapitalize="off" />
      <datalist id={id}>
        {clients.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </label>
  )
}
