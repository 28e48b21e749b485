// Errors as data, because a structured clone drops their class and their own properties.

import { Fault, type FaultCode, isFault } from '../../fault.ts'

export interface SentError {
  readonly name: string
  readonly message: string
  readonly stack?: string | undefined
  /** The code of a system error, such as ENOENT. */
  readonly code?: string
  readonly fault?: { readonly code: FaultCode; readonly meaning: string; readonly hint: string }
}

export function sentError(error: unknown): SentError {
  if (!(error instanceof Error)) return { name: 'Error', message: String(error) }
  const { name, message } = error
  if (isFault(error))
    return { name, message, fault: { code: error.code, meaning: error.meaning, hint: error.hint } }
  const { stack, code } = error as NodeJS.ErrnoException
  return { name, message, stack, ...(typeof code === 'string' && { code }) }
}

export function receivedError({ message, fault, ...rest }: SentError): Error {
  return fault === undefined ? Object.assign(new Error(message), rest) : new Fault(fault.code, message, fault)
}
