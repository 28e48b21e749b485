// Reports that a connection has bypassed `HTTPS_PROXY`, or has failed there. This file has no imports, because every
// command loads it.

let warn = (text: string): void => process.emitWarning(text, { code: 'INXT_PROXY_BYPASSED' })
const reportedProxies = new Set<string>()
let lastFailure: string | undefined

/** Replaces the default, a process warning of Node.js. */
export function onProxyBypass(listener: (text: string) => void): void {
  warn = listener
}

/** Warns once for each proxy. */
export function reportBypass(proxy: string, reason: string): void {
  if (reportedProxies.has(proxy)) return
  reportedProxies.add(proxy)
  warn(`${reason}. Connecting directly instead; NO_PROXY lists hosts that need no proxy.`)
}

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
