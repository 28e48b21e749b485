// What the dashboard's page and its server tell each other while an action runs: one line of JSON for each event.

import type { ProgressEvent } from '../../client/operations/progress.ts'

/** A request to the wallet in the browser (EIP-1193). */
export interface WalletRequest {
  readonly id: string
  readonly method: string
  readonly params: readonly unknown[]
}

/** The page's reply once its wallet has answered. */
export interface WalletAnswer {
  readonly id: string
  readonly result?: unknown
  readonly error?: { readonly code: number; readonly message: string }
}

/** Method that the page answers itself, with true or false. Takes a `Question`. */
export const consentMethod = 'inxt_consent'

/** Method by which the page signs a digest with the member's key. */
export const signMethod = 'inxt_signDigest'

/** An object travels in base64, within one request or event. */
export const objectBytesMax = 5_000_000

/** `lines` are those of a log. The last event is a result or an error. */
export type ActionEvent =
  | { readonly progress: ProgressEvent }
  | { readonly wallet: WalletRequest }
  | { readonly warning: string }
  | { readonly lines: readonly object[] }
  | { readonly result: unknown }
  | {
      readonly error: {
        readonly code?: string
        readonly what: string
        readonly meaning: string
        readonly hint: string
      }
    }
