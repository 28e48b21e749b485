// Reads the EDNS options of a query.
//
// Unknown options are ignored (RFC 6891 §6.1.2). A malformed cookie (RFC 7873 §5.2.2) or client subnet (RFC 7871
// §7.1.2) makes the query FORMERR. The content of NSID, keepalive and padding has no meaning in a query. Of repeated
// options the first counts.

import { readSubnet, type Subnet } from '../selection/client-subnet.ts'
import { optionCodes } from '../wire/edns.ts'
import type { EdnsOption } from '../wire/rdata.ts'
import { isCookieLength } from './cookie.ts'

export interface Extensions {
  /** The client cookie, followed by the server cookie if there is one. */
  readonly cookie: Uint8Array | undefined
  readonly subnet: Subnet | undefined
  readonly wantsNsid: boolean
  readonly wantsKeepalive: boolean
  readonly wantsPadding: boolean
}

export const noExtensions: Extensions = {
  cookie: undefined,
  subnet: undefined,
  wantsNsid: false,
  wantsKeepalive: false,
  wantsPadding: false,
}

export function readExtensions(options: readonly EdnsOption[]): Extensions | 'malformed' {
  if (options.length === 0) return noExtensions
  let cookie: Uint8Array | undefined
  let subnet: Subnet | undefined
  let wantsNsid = false
  let wantsKeepalive = false
  let wantsPadding = false
  for (const { code, bytes } of options) {
    if (code === optionCodes.cookie && cookie === undefined) {
      if (!isCookieLength(bytes.length)) return 'malformed'
      cookie = bytes
    } else if (code === optionCodes.subnet && subnet === undefined) {
      subnet = readSubnet(bytes)
      if (subnet === undefined) return 'malformed'
    } else if (code === optionCodes.nsid) wantsNsid = true
    else if (code === optionCodes.keepalive) wantsKeepalive = true
    else if (code === optionCodes.padding) wantsPadding = true
  }
  return { cookie, subnet, wantsNsid, wantsKeepalive, wantsPadding }
}
