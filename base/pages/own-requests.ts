// How the requests that INXT makes by itself are recognised, and which address they have.

/** Matches the User-Agent of smoke tests, probes and health checks. Anybody can send it, so it must grant nothing. */
export const isOwnAgent = (agent: string): boolean =>
  agent.startsWith('inxt') && /^inxt(-[a-z-]+)?$/.test(agent)

/**
 * Client address of a request that begins on the server of an edge: the IPv4 dummy address (RFC 7600). Origins often
 * trust loopback, and one that banned the edge's own address would lock out every visitor.
 */
export const standInAddress = '192.0.0.8'

export const isLoopbackClient = (address: string): boolean => address.startsWith('127.') || address === '::1'
