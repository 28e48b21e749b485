// Tells the parts of the page around a button that it has changed something, so that they read their data again.

import { createContext, type RenderableProps } from 'preact'
import { useContext } from 'preact/hooks'

const ChangeContext = createContext((): void => {})

/** Returns the function to call after a change. */
export const useOnChange = (): (() => void) => useContext(ChangeContext)

/** A change among the children calls `reload`, and that of each `OnChange` further out. */
export function OnChange({ reload, children }: RenderableProps<{ readonly reload: () => void }>) {
  const outer = useOnChange()
  const onChange = (): void => {
    reload()
    outer()
  }
  return <ChangeContext value={onChange}>{children}</ChangeContext>
}
