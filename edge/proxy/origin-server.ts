// One server of an origin that `_proxy.json` describes: adds the owner's Host, header fields and client certificate.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../base/fault.ts'
import type { SecretsOf } from '../dependencies.ts'
import { type Field, withChanges } from '../semantics/message.ts'
import type { OriginSettings } from '../sites/proxy-settings.ts'
import {
  type Origin,
  type OriginFailure,
  type OriginRequest,
  originParts,
  spelling,
} from './origin-messages.ts'

/** The settings of origin connections that a site's owner controls. */
export interface ConnectionSettings {
  /** The server's certificate must be valid for this name or address. By default, it is that of the Host field. */
  readonly tlsName?: string | undefined
  /** PEM certificates that replace the trusted authorities. */
  readonly ca?: string | undefined
  /** Returns the chain and the key in one PEM text. */
  readonly clientCertificate?: (() => string | undefined) | undefined
  /** Requests use HTTP/2, except those for a WebSocket. */
  readonly http2?: boolean
  /** An address names the edge whose machine has the origin, if that is a web server behind an edge. */
  readonly shield?: OriginSettings['shield']
}

export interface ServerSources {
  /** Why this edge does not contact an origin, as the end of "the site is to come from …:"; undefined if it does. */
  readonly refuses: (origin: string) => string | undefined
  /** `site` forwards the requests. */
  readonly open: (origin: string, site: string, connection?: ConnectionSettings) => Origin
  readonly secretsOf?: SecretsOf | undefined
}

type Values = Readonly<Record<string, string>>

/** No request is sent without the secrets that the settings name, because the origin might answer it. */
export function openServer(
  url: string,
  settings: OriginSettings,
  label: string,
  sources: ServerSources,
): Origin {
  const { host, addressHeader, clientCertificate, ca, http2, shield } = settings
  const secretHeaders = Object.entries(settings.secretHeaders)
  const needed = [
    ...secretHeaders.map(([, secret]) => secret),
    ...(clientCertificate ? [clientCertificate] : []),
  ]
  const headers = Object.entries(settings.headers ?? {})
  const ownNames = new Set(
    [addressHeader, ...[...headers, ...secretHeaders].map(([name]) => name)].map(spelling),
  )
  const ownHost: Field[] = host === 'visitor' || host === 'origin' ? [] : [['Host', host]]
  // An empty value only removes the visitor's field.
  const ownFields = [...ownHost, ...headers.filter(([, value]) => value !== '')]
  let certificate: string | undefined
  const named = settings.tlsName ?? originParts(url).hostname.replace(/^\[|\]$/g, '')
  const tlsName = settings.tlsName === 'visitor' ? undefined : named
  const origin = sources.open(url, label, {
    tlsName,
    ca,
    http2,
    shield,
    clientCertificate: () => certificate,
  })
  const send = (request: OriginRequest, secrets: Values) => {
    const missing = needed.find(name => !Object.hasOwn(secrets, name))
    if (missing !== undefined) return secretRefusal(`the secret ${missing} is not set`)
    const fields = [...request.fields.filter(([name]) => !ownNames.has(spelling(name))), ...ownFields]
    if (request.client !== '') fields.push([addressHeader, request.client])
    for (const [name, secret] of secretHeaders) {
      const value = secrets[secret]!.trim()
      if (!/^[ -~]+$/.test(value)) return secretRefusal(`the secret ${secret} is not one line of ASCII`)
      fields.push([name, value])
    }
    certificate = clientCertificate && secrets[clientCertificate]
    return origin.request(withChanges(request, { fields }))
  }
  const sendWithSecrets = async (request: OriginRequest) => {
    const secrets = await readSecrets(sources.secretsOf, label)
    return secrets === undefined
      ? refusal('this edge cannot read the secrets of the site')
      : send(request, secrets)
  }
  return {
    name: origin.name,
    isClosed: origin.isClosed,
    request(request) {
      const why = sources.refuses(url)
      if (why !== undefined) return Promise.resolve(refusal(why))
      return needed.length === 0 ? Promise.resolve(send(request, {})) : sendWithSecrets(request)
    },
  }
}

/** Returns undefined if the secrets cannot be read. */
export function readSecrets(
  secretsOf: SecretsOf | undefined,
  label: string,
): Values | undefined | Promise<Values | undefined> {
  const values = andThen(secretsOf?.(label), secrets => secrets?.values)
  return values instanceof Promise ? values.catch(withoutFault) : values
}

const refusal = (what: string): OriginFailure => ({ failure: 'refused', what })
const secretRefusal = (what: string): OriginFailure => ({ ...refusal(what), isOfSecret: true })
