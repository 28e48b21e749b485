// Parses listen addresses of the command line: `127.0.0.1:5300`, `[::1]:853`, or an address alone for the standard
// port.
//
// Host names are rejected because they may resolve to another address tomorrow. Wildcard addresses are rejected
// unless the caller expands them, because a UDP answer must leave from the address that received the query.

import { isIP } from 'node:net'
import { Fault } from '../fault.ts'
import type { ListenAddress } from './listen.ts'

/** Throws Fault `input/invalid` that names the option `flag`. */
export function parseListenAddress(
  flag: string,
  text: string,
  standardPort: number,
  takesWildcard = false,
): ListenAddress {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d{1,5}))?$/.exec(text) ?? []
  const address = isIP(text) === 6 ? text : (bracketed ?? plain ?? '')
  const port = digits === undefined ? standardPort : Number(digits)
  const family = bracketed === undefined && isIP(text) !== 6 ? 4 : 6
  if (isIP(address) !== family || port > 65_535) {
    throw new Fault('input/invalid', `${flag} ${text}: must be an IP address, optionally with a port`, {
      hint: `For example ${flag} 127.0.0.1:${standardPort}, or ${flag} [::1]:${standardPort}`,
    })
  }
  if (!takesWildcard && /^(0\.0\.0\.0|[0:]+)$/.test(address)) {
    throw new Fault('input/invalid', `${flag} ${text}: a wildcard address is not supported`, {
      hint: `Give ${flag} once for each address of the machine.`,
    })
  }
  return { address, port }
}
