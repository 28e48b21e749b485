// Parses the host and port of a request, from Host or from an absolute target.
//
// The grammar is narrower than RFC 3986 §3.2, because differences between parsers can bypass access rules: only DNS
// names, IPv4, and IPv6 in brackets are valid. The result is lower case without final dot.

import { Fault } from '../../base/fault.ts'
import { memoized } from './memoized.ts'
import { fieldLines, type IngressRequest } from './message.ts'

export interface Authority {
  /** In lower case, without a trailing dot. An IPv6 address keeps its brackets. */
  readonly host: string
  readonly port: number | undefined
}

/** A name of 253 characters, its final dot, and a port of five digits (RFC 1035 §2.3.4). */
const authorityLengthMax = 253 + 1 + 1 + 5

const name = /^(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?\.)*[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?\.?$/

/** Throws Fault 'bytes/malformed' unless the text is `host` or `host:port`. */
export const parseAuthority = memoized((text): Authority => {
  const parts =
    text.length <= authorityLengthMax && /^(\[[0-9a-fA-F:.]+\]|[^:[\]]+)(?::(\d{0,5}))?$/.exec(text)
  if (!parts) throw malformed()
  // RFC 3986 §3.2.3: the port may be empty.
  const port = parts[2] === undefined || parts[2] === '' ? undefined : Number(parts[2])
  if (port !== undefined && (port < 1 || port > 65535)) throw malformed()
  const host = hostOf(parts[1]!.toLowerCase())
  if (host === undefined || host.length > 253) throw malformed()
  return { host, port }
})

/** Address of requests without Host, which HTTP/1.0 allows and health checks send. */
const noHost: Authority = { host: '127.0.0.1', port: undefined }

/**
 * Validates the fields that two parsers could read differently, and returns the value of Host. Throws Fault
 * 'bytes/malformed'.
 */
export function validateHead({ fields, version }: Pick<IngressRequest, 'fields' | 'version'>): Authority {
  const hosts = fieldLines(fields, 'host')
  if (hosts.length > 1 || (hosts.length === 0 && version !== '1.0'))
    throw new Fault('bytes/malformed', `The request has ${hosts.length} Host fields, not one.`)
  const isChunked = fieldLines(fields, 'transfer-encoding').length > 0
  if (isChunked && (version === '1.0' || fieldLines(fields, 'content-length').length > 0))
    throw new Fault('bytes/malformed', 'The request has two different length fields.')
  return hosts[0] === undefined ? noHost : parseAuthority(hosts[0])
}

/** Whether a host, as `parseAuthority` returns it, is an IP address. */
export function isIpAddress(host: string): boolean {
  return host.startsWith('[') || /^\d+\.\d+\.\d+\.\d+$/.test(host)
}

export function formatAuthority({ host, port }: Authority): string {
  return port === undefined ? host : `${host}:${port}`
}

/** Converts a configured address or name to the spelling that `parseAuthority` returns. */
export function canonicalHost(host: string): string {
  const bare = host.includes(':') && !host.startsWith('[')
  return parseAuthority(bare ? `[${host}]` : host).host
}

function hostOf(text: string): string | undefined {
  if (text.startsWith('[')) return URL.parse(`http://${text}/`)?.hostname
  return name.test(text) ? text.replace(/\.$/, '') : undefined
}

function malformed(): Fault {
  return new Fault(
    'bytes/malformed',
    'The host of the request is not a name, an address, or either with a port.',
    {
      hint: 'Write the address as http://name/ or http://name:port/.',
    },
  )
}
