// Keeps the last failure of a connection through `HTTPS_PROXY`, for the error of a command. This file has no imports,
// because every command loads it.

let lastFailure: string | undefined

/** Callers that try several edges drop their single errors, of which this may be the cause. */
export function noteProxyFailure(reason: string): void {
  lastFailure = reason
}

/** Returns the last failure once. */
export function takeProxyFailure(): string | undefined {
  const reason = lastFailure
  lastFailure = undefined
  return reason
}
