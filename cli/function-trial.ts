// The trial of the functions of a folder before they are published. features/runtime.ts lists it.

import type { SelectionOptions } from '../content/io/excluded-files.ts'
import type { Terminal } from './terminal.ts'

export interface Trial {
  tryFunctions?(
    folder: TriedFolder,
    terminal: Terminal,
    mayHaveSecrets: () => Promise<boolean>,
  ): Promise<void>
}

export interface TriedFolder extends SelectionOptions {
  readonly folder: string
  readonly secretFolders?: readonly string[]
  readonly skipTrial?: boolean | undefined
  /** Leaves out the table of limits. */
  readonly isBrief?: boolean
}
