// Content paths of IPFS: `/ipfs/<cid>/a/b` names bytes, and `/ipns/<name>/a/b` whatever a name points to at present.
//
// A name is the hash of a public key (IPNS), a domain with a DNSLink record, or an ENS name. Paths come from command
// lines, DNS records, IPNS records and contenthashes (EIP-1577). (https://specs.ipfs.tech/ipns/ipns-record/)

import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as digest from 'multiformats/hashes/digest'
import { concatBytes, fromHex, fromUtf8, toHex, utf8 } from '../../base/bytes.ts'
import { Fault, unlessFault } from '../../base/fault.ts'
import { cidOf, dagPbCodec, decodeContenthash, formatCid, parseCid, rawCodec } from '../dag/cid.ts'

/** `path` has decoded segments that are joined by '/'. It is empty for the root itself. */
export type ContentPath =
  | { readonly kind: 'ipfs'; readonly cid: CID; readonly path: string }
  | { readonly kind: 'ipns'; readonly name: string; readonly path: string }

const libp2pKeyCodec = 0x72
const textMax = 4096
/** Limit of NameRegistry.sol. */
const contenthashBytesMax = 128
/** The multicodec `ipns-ns` (0xe5) as a varint. */
const ipnsNamespace = [0xe5, 0x01] as const
const domainPattern = /^(?=.{1,244}$)([a-z0-9_-]{1,63}\.)+[a-z0-9-]{1,63}$/

/** Reads `ipfs://…`, `ipns://…`, `/ipfs/…` and `/ipns/…`. Faults: bytes/malformed, content/unsupported. */
export function parseContentPath(text: string): ContentPath {
  const match = /^(?:(ip[fn]s):\/\/|\/(ip[fn]s)\/)((?<=:\/\/)[^/?#]+|[^/]+)(.*)$/s.exec(text)
  if (match === null || text.length > textMax) throw malformed(`"${text.slice(0, 80)}" is not an IPFS path`)
  const [, scheme, namespace, first = '', rest = ''] = match
  // Only URLs are percent-encoded.
  const segments = scheme === undefined ? rest : decodeUrlPath(rest)
  const path = segments.split('/').filter(Boolean).join('/')
  if ((scheme ?? namespace) === 'ipfs') return { kind: 'ipfs', cid: parseCid(first), path }
  return { kind: 'ipns', name: canonicalName(first), path }
}

/** Reads a link to a path gateway or a subdomain gateway. Returns undefined for all other texts. */
export function splitGatewayUrl(text: string): { content: string; gateway: string } | undefined {
  const url = /^https?:/i.test(text) ? URL.parse(text) : null
  if (url === null) return undefined
  const [, label, space, domain] = /^([^.]+)\.(ip[fn]s)\.(.+)$/.exec(url.host) ?? []
  const [, namespace, path] = /^\/(ip[fn]s)\/(.+)$/.exec(url.pathname) ?? []
  if (namespace !== undefined) return { content: `${namespace}://${path}`, gateway: url.origin }
  if (label === undefined) return undefined
  // A subdomain gateway writes the dots of a domain as hyphens, and doubles its hyphens.
  const name = label.replace(/--?/g, hyphens => (hyphens === '-' ? '.' : '-'))
  return { content: `${space}://${name}${url.pathname}`, gateway: `${url.protocol}//${domain}` }
}

export function formatContentPath(content: ContentPath): string {
  const first = content.kind === 'ipfs' ? formatCid(content.cid) : content.name
  return `/${content.kind}/${first}${content.path && `/${content.path}`}`
}

/** Faults: content/unsupported for other namespaces, such as Swarm and Arweave; bytes/malformed. */
export function contenthashPath(contenthash: Uint8Array): ContentPath {
  if (!ipnsNamespace.every((byte, i) => contenthash[i] === byte)) {
    return { kind: 'ipfs', cid: decodeContenthash(contenthash), path: '' }
  }
  const multihash = orUndefined(() => CID.decode(contenthash.subarray(ipnsNamespace.length)).multihash)
  if (multihash === undefined) throw malformed('a contenthash with an invalid IPNS name')
  // Early ENS tools stored a domain, or the text of a key, in an identity hash.
  const text = multihash.code === 0 ? fromUtf8(multihash.digest) : undefined
  const isText = text !== undefined && /^[\w.-]+$|^[^\p{Cc}]+\.eth$/u.test(text)
  const name = isText ? text : CID.createV1(libp2pKeyCodec, multihash).toString(base36)
  return { kind: 'ipns', name: canonicalName(name), path: '' }
}

/** Returns the name that a site follows, if its contenthash, in hexadecimal digits, is one of IPNS. */
export function followedSource(contenthash: string | undefined): string | undefined {
  if (!contenthash?.startsWith('0xe501')) return undefined
  const content = unlessFault(() => contenthashPath(fromHex(contenthash)!))
  return content?.kind === 'ipns' ? content.name : undefined
}

/** The inverse of `followedSource`. Fault bytes/malformed for a name that the registry cannot store. */
export function sourceContenthash(source: string): string {
  const cid = ipnsKeyOf(source) ?? CID.createV1(dagPbCodec, digest.create(0, utf8(source)))
  const bytes = concatBytes([Uint8Array.from(ipnsNamespace), cid.bytes])
  if (bytes.length <= contenthashBytesMax && followedSource(`0x${toHex(bytes)}`) === source)
    return `0x${toHex(bytes)}`
  throw malformed(
    `a site cannot follow "${source.slice(0, 80)}": the name is too long, or not in its canonical form`,
  )
}

/** Returns the CID that identifies a source in a grant. */
export function sourceRoot(source: string): string {
  return formatCid(cidOf(rawCodec, utf8(source)))
}

/** Reads an IPNS key in any spelling, such as `k51…`, `12D3…` or `Qm…`. Undefined for all other texts. */
export function ipnsKeyOf(text: string): CID | undefined {
  if (text.length > 128) return undefined
  const multihash = orUndefined(() =>
    /^(1|Qm)/.test(text) ? digest.decode(base58btc.baseDecode(text)) : CID.parse(text).multihash,
  )
  return multihash?.code === 0 || multihash?.code === 0x12
    ? CID.createV1(libp2pKeyCodec, multihash)
    : undefined
}

/** Keys are written in base36, which fits a DNS label. ENS names are normalised where they are resolved. */
function canonicalName(text: string): string {
  const key = ipnsKeyOf(text)
  if (key !== undefined) return key.toString(base36)
  const name = text.toLowerCase().replace(/\.$/, '')
  if (domainPattern.test(name) || /^\S{1,251}\.eth$/.test(name)) return name
  throw malformed(`"${text.slice(0, 80)}" is neither an IPNS key nor a domain`)
}

function decodeUrlPath(text: string): string {
  const path = orUndefined(() => decodeURIComponent(text.replace(/[?#].*/s, '')))
  if (path === undefined) throw malformed(`"${text.slice(0, 80)}" has an invalid percent-encoding`)
  return path
}

function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

function malformed(what: string): Fault {
  return new Fault('bytes/malformed', what, {
    hint: 'Write ipfs://CID, or ipns:// with an IPNS key, an ENS name or a domain that has a DNSLink record.',
  })
}

export class MissingDnslinkFault extends Fault {
  readonly domain: string

  constructor(domain: string, options: { readonly hint: string }) {
    super('content/missing', `_dnslink.${domain} has no DNSLink record`, options)
    this.domain = domain
  }
}
