// What the dashboard's page and its server tell each other while an action runs: one line of JSON for each event.

import type { ProgressEvent } from '../progress.ts'

/** A request to the wallet in the browser (EIP-1193). */
export interface WalletRequest {
  readonly id: string
  readonly method: string
  readonly params: readonly unknown[]
}

/** The page sends this back after its wallet has answered. */
export interface WalletAnswer {
  readonly id: string
  readonly result?: unknown
  readonly error?: { readonly code: number; readonly message: string }
}

/** The page answers this method itself, with true or false. Its parameter is a `Question`. */
export const consentMethod = 'inxt_consent'

export interface CommandRequest {
  /** It has the words after `inxt`, such as `dns add`. */
  readonly command: string
  readonly arguments?: readonly string[]
  /** A list repeats its option. */
  readonly options?: Readonly<Record<string, string | boolean | readonly string[] | undefined>> | undefined
  /** It takes the place of standard input. */
  readonly input?: string
  /** The command is about the edge at this address, which runs on the machine of the dashboard. */
  readonly server?: string
}

/** Returns the command line after `inxt`. No argument can be taken for an option. */
export function commandWords({ command, arguments: given = [], options = {} }: CommandRequest): string[] {
  const flags = Object.entries(options).flatMap(([name, value = false]) =>
    typeof value === 'boolean' ? (value ? `--${name}` : []) : [value].flat().map(one => `--${name}=${one}`),
  )
  const words = given.some(one => one.startsWith('-')) ? [...flags, '--', ...given] : [...given, ...flags]
  return [...command.split(' '), ...words]
}

/** `output` and `note` are lines of standard output and standard error. The last event is a result or an error. */
export type ActionEvent =
  | { readonly progress: ProgressEvent }
  | { readonly wallet: WalletRequest }
  | { readonly warning: string }
  | { readonly lines: readonly object[] }
  | { readonly output: string }
  | { readonly note: string }
  | { readonly result: unknown }
  | {
      readonly error: {
        readonly code?: string
        readonly what: string
        readonly meaning: string
        readonly hint: string
      }
    }
