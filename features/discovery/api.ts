// The routes of service discovery.

import * as v from 'valibot'
import { defineRoutes, numberParameter } from '../../base/api/route.ts'
import { about, type Infer, knownWord, wholeNumber } from '../../base/schema.ts'
import { targetHealth } from '../../services/health/api/health.ts'

export const recordsPerRequestMax = 50

const texts = v.array(v.string())

const serviceEntry = v.object({
  name: v.string(),
  type: v.string(),
  domain: about(v.string(), 'The part below the suffix, such as `lab.mysite`.'),
  host: about(v.nullable(v.string()), 'Null if `name` cannot be part of a host name.'),
  addresses: texts,
  port: wholeNumber,
  weight: wholeNumber,
  subtypes: texts,
  tags: about(texts, 'The strings of the TXT record: `key=value`, or a key alone.'),
  check: v.string(),
  state: about(
    knownWord(['passing', 'failing', 'critical', 'maintenance', 'unreachable', 'unchecked'], 'failing'),
    'DNS returns `passing` services, and `unchecked` ones, whose check nobody runs or whose tunnel port ' +
      'does not answer their machine. `failing`: edges ' +
      'cannot reach the service. `critical`: the service reports a failure. `unreachable`: edges cannot ' +
      'reach its local network.',
  ),
  health: about(v.optional(targetHealth), 'Present if the service has a health check.'),
  expiresAt: about(v.number(), 'When the lease expires.'),
  publisher: about(v.string(), 'The peer id of the key that registered the service.'),
})

const servicesResponse = v.object({
  index: about(v.number(), 'Changes whenever the services of the site change.'),
  edge: about(v.string(), 'The peer id of the edge that responds.'),
  client: about(v.string(), 'The address that sent the request.'),
  services: about(v.array(serviceEntry), 'The nearest service is first.'),
  keepsPrivate: about(
    v.optional(v.boolean()),
    'The edge keeps services with an access list out of the P-Grid.',
  ),
  records: about(v.optional(texts), 'The signed records of the site, in base64url.'),
})

const optionalText = v.optional(v.string())

const services = {
  method: 'GET',
  path: '/v1/services/<domain>',
  summary: 'Lists the services at or below a domain that the network of the caller may see.',
  caller: 'anybody',
  query: v.object({
    subtype: optionalText,
    tag: optionalText,
    state: about(optionalText, '`any` includes the services that are not passing.'),
    records: about(optionalText, '`all` includes the signed records.'),
    reader: about(optionalText, 'A fresh record of an admitted key, for which access lists do not apply.'),
    index: about(optionalText, 'The edge waits while this is the current index.'),
    wait: about(
      v.optional(numberParameter(0, 1e9)),
      'The longest wait in seconds. The edge waits 25 at most.',
    ),
  }),
  response: servicesResponse,
} as const

export const discoveryApi = defineRoutes({
  services,
  servicesOfType: {
    ...services,
    path: '/v1/services/<domain>/<type>',
    summary: 'Lists only the services of one type, such as `_http._tcp`.',
  },
  register: {
    method: 'POST',
    path: '/inxt/services',
    summary: 'Delivers registrations. The edge accepts those whose key a publisher of the site has admitted.',
    caller: 'anybody',
    refusal: 'service/refused',
    bytesMax: 256 * 1024,
    body: v.object({
      records: about(v.pipe(texts, v.maxLength(recordsPerRequestMax)), 'Signed records in base64url.'),
      isForwarded: about(v.optional(v.boolean(), false), 'Edges set this when they pass records on.'),
    }),
    response: v.object({
      accepted: about(wholeNumber, 'The number of records that were new to the edge.'),
      storedBy: about(v.optional(wholeNumber), 'The number of peers in the P-Grid that stored the records.'),
    }),
  },
  tunnel: {
    method: 'GET',
    path: '/inxt/carried/<host>',
    summary:
      'Tests whether the machine of a service behind a router has a tunnel to the edge. ' +
      'With `Upgrade`, the machine that registered the service proves its key and opens a tunnel.',
    caller: 'anybody',
    upgrade: 'inxt-app',
    query: v.object({
      machine: about(optionalText, 'The `publisher` of the service. By default, any machine counts.'),
      port: about(
        optionalText,
        'Only a machine that finds the public TCP port `open`, or `blocked`, counts.',
      ),
    }),
    response: v.object({ host: v.string() }),
  },
})

/** The tunnel of a TCP service has a name that no visitor can send as a host. */
export const tcpTunnelName = (host: string, port: number): string => `_${port}.${host}`

/** Type of the services that only their site reaches, as its origin `tunnel:NAME`. */
export const originType = '_inxt-origin._tcp'
/** No valid host begins with a hyphen, so no visitor gets into this tunnel. */
export const originTunnelName = (host: string): string => `-origin.${host}`

export type ServiceEntry = Infer<typeof serviceEntry>
export type ServiceState = ServiceEntry['state']
export type ServicesResponse = Infer<typeof servicesResponse>
