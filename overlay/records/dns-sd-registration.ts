// Registrations of services (RFC 6763): the keys and values of the key space `service/`.
//
//   service/<site>/<labels below it>/<type>/<id>     service/mysite/lab/_http._tcp/0f3a9c5e7b21d846
//   version = 2 (1) | JSON with the fields of `Registration` in their order
//
// One range query thus returns the services of a site, of a domain, or of a type in a domain. The publisher of the
// record is a key that the owner of the site admitted; whether the signer of the admission owns the site is decided by
// readers, who know the chain.

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { concatBytes, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { readCheck } from '../../base/health-checks/check-definition.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { hex, type Infer } from '../../base/schema.ts'
import { JsonValue } from './json-value.ts'
import { isRecordKey } from './record.ts'

const matching = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern))
const passing = (isValid: (text: string) => boolean) => v.pipe(v.string(), v.check(isValid))
const between = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max))

/** The checks without options. */
export const basicServiceCheckPattern = /^(none|tcp|udp|http:\/[!-~]{0,200})$/

const schema = v.object({
  /** People see this name of the instance. It has 1 to 63 bytes of UTF-8. */
  name: passing(isName),
  hosts: v.pipe(v.array(passing(isIpAddress)), v.minLength(1), v.maxLength(4)),
  port: between(1, 0xffff),
  /** Equally near machines with this name share the clients by weight (RFC 2782). */
  weight: between(0, 0xffff),
  /** For example `_printer`. */
  subtypes: v.pipe(v.array(matching(/^[!-~]{1,63}$/)), v.maxLength(16)),
  /** TXT record data (length-prefixed strings) in base64url. */
  text: passing(isText),
  /** `none`, or a health check (base/health-checks/check-definition.ts). */
  check: passing(isCheck),
  /** Only clients in these networks, such as `192.0.2.0/24`, find the service. An empty list allows everybody. */
  allow: v.pipe(v.array(passing(isNetwork)), v.maxLength(8)),
  /** The machine reports this itself. Only `passing` services appear in answers. */
  state: v.picklist(['passing', 'critical', 'maintenance']),
  /** Peer id of the edge nearest to the machine, or empty. */
  edge: matching(/^([1-9A-HJ-NP-Za-km-z]{52})?$/),
  /** Whether `edge` found the service on its local network, so that it is reachable only while that edge is up. */
  isTied: v.boolean(),
  /** The owner permits the publisher to register the service (features/discovery/service/discovery-admission.ts). */
  admission: v.object({ untilAt: between(1 - 8.64e15, 8.64e15 - 1), signature: hex(65) }),
})
export type Registration = Infer<typeof schema>

/** Error messages by invalid field. */
const problems: Readonly<Record<string, string>> = {
  name: 'the name must have 1 to 63 bytes of text',
  hosts: 'the service needs 1 to 4 IP addresses',
  port: 'the port must be 1 to 65535',
  weight: 'the weight must be 0 to 65535',
  subtypes: 'there can be at most 16 subtypes of 1 to 63 characters',
  text: 'the tags are not the data of a TXT record',
  check: 'the check must be none, tcp, udp, or http: or https: with a path',
  allow: 'there can be at most 8 networks such as 192.0.2.0/24',
  admission: 'the admission of the key is not valid',
}

export interface RegistrationKey {
  /** The domain lacks the suffix, as in `lab.mysite`. */
  readonly domain: string
  /** For example `_http._tcp`. */
  readonly type: string
  readonly id: string
}

export const registrationBytesMax = 2048
const registrationValue = new JsonValue(2, 'the registration of a service', schema)
const label = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
const domainPattern = new RegExp(`^${label}(\\.${label}){0,4}$`)
export const registrationPattern = new RegExp(
  `^((?:${label}/){1,5})(_[a-z0-9-]{1,30}\\._(?:tcp|udp))/([0-9a-f]{16})$`,
)
const typePattern = /^_[a-z0-9-]{1,30}\._(tcp|udp)$/

/** The prefix of all keys of a domain, such as `lab.mysite`. Fault input/invalid. */
export function domainPrefix(domain: string): string {
  if (!domainPattern.test(domain)) {
    throw new Fault('input/invalid', `${JSON.stringify(domain.slice(0, 80))} is not a domain below a site`, {
      hint: 'Use the name of a site, or up to four labels before it, without the suffix: lab.mysite',
    })
  }
  return `service/${domain.split('.').reverse().join('/')}/`
}

/** Fault input/invalid for an invalid domain or type, and if both are too long. */
export function registrationKey(
  domain: string,
  type: string,
  value: Pick<Registration, 'name' | 'hosts' | 'port'>,
): string {
  const key = `${domainPrefix(domain)}${type}/${registrationId(value)}`
  if (!typePattern.test(type)) {
    throw new Fault('input/invalid', `${JSON.stringify(type.slice(0, 80))} is not a service type`, {
      hint: 'Use a type such as _http._tcp, _ipp._tcp or _postgresql._tcp.',
    })
  }
  if (!isRecordKey(key)) throw new Fault('input/invalid', `${domain} is too long for a service`)
  return key
}

/** Returns undefined for any other key. */
export function parseRegistrationKey(key: string): RegistrationKey | undefined {
  const [, labels, type, id] = registrationPattern.exec(key.slice('service/'.length)) ?? []
  if (labels === undefined || !key.startsWith('service/')) return undefined
  return { domain: labels.slice(0, -1).split('/').reverse().join('.'), type: type!, id: id! }
}

/** Registrations with equal name, addresses and port are one instance. */
function registrationId({ name, hosts, port }: Pick<Registration, 'name' | 'hosts' | 'port'>): string {
  const identity = [name.replace(/[A-Z]/g, letter => letter.toLowerCase()), ...hosts, port]
  return createHash('sha256').update(identity.join('\0')).digest('hex').slice(0, 16)
}

/** Fault input/invalid names the field that is not valid. */
export function encodeRegistration(value: Registration): Uint8Array {
  const { success, output, issues } = v.safeParse(schema, value)
  if (!success) {
    const field = String(issues[0].path?.[0].key)
    throw new Fault('input/invalid', problems[field] ?? 'the state of the service is not valid')
  }
  const bytes = registrationValue.encode(output)
  if (bytes.length <= registrationBytesMax) return bytes
  throw new Fault(
    'input/invalid',
    `the service has ${bytes.length} bytes; the limit is ${registrationBytesMax}`,
  )
}

/** `key` must be that of the record. Throws `bytes/malformed`. */
export function decodeRegistration(bytes: Uint8Array, key: string): Registration {
  const value = registrationValue.decode(bytes)
  if (bytes.length <= registrationBytesMax && parseRegistrationKey(key)?.id === registrationId(value))
    return value
  throw new Fault('bytes/malformed', 'the registration of a service is too large or under the wrong key')
}

/** The strings of the TXT record; one empty string if there are none (RFC 6763 §6.1). */
export function textStrings({ text }: Pick<Registration, 'text'>): Uint8Array[] {
  const bytes = Buffer.from(text, 'base64url')
  const strings: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += 1 + bytes[at]!)
    strings.push(Uint8Array.from(bytes.subarray(at + 1, at + 1 + bytes[at]!)))
  return strings.length === 0 ? [new Uint8Array(0)] : strings
}

/** Fault input/invalid for a string of more than 255 bytes. */
export function encodeText(strings: readonly Uint8Array[]): string {
  const long = strings.find(({ length }) => length > 255)
  if (long !== undefined) throw new Fault('input/invalid', `a tag has ${long.length} bytes; the limit is 255`)
  const bytes = concatBytes(strings.flatMap(string => [Uint8Array.of(string.length), string]))
  return Buffer.from(bytes).toString('base64url')
}

function isCheck(text: string): boolean {
  return basicServiceCheckPattern.test(text) || (/^[ -~]+$/.test(text) && readCheck(text) !== undefined)
}

function isNetwork(text: string): boolean {
  const [, address = '', bits] = /^([0-9a-f.:]{2,45})\/(0|[1-9]\d{0,2})$/.exec(text) ?? []
  return isIpAddress(address) && Number(bits) <= (address.includes(':') ? 128 : 32)
}

function isText(text: string): boolean {
  const bytes = Buffer.from(text, 'base64url')
  let at = 0
  while (at < bytes.length) at += 1 + bytes[at]!
  return at === bytes.length && bytes.toString('base64url') === text
}

function isName(text: string): boolean {
  const { length } = utf8(text)
  return length >= 1 && length <= 63 && !/\p{Cc}/u.test(text) && text.isWellFormed()
}
