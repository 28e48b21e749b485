// The connection to one certificate authority: directory, nonces, account, and signed requests (RFC 8555 §6, §7).
//
// An authority may reject a nonce at any time and name another one (§6.5), so a request is repeated for that reason and
// no other. After a 503 with Retry-After, no signed request is sent until that time. A 429 is mostly the limit of one
// name, so only its host waits (`PauseFault`). Responses are not trusted: URLs must be https or have the scheme of the
// directory, JSON is read member by member, and errors become one Fault with the text of the authority.

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { Fault, withoutFault } from '../../base/fault.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { isUntrustedCertificate } from '../../base/untrusted-certificate.ts'
import { type ExternalAccount, externalAccountBinding, signedBody } from './jws.ts'

/** Sends one request. Rejects with an Error if there is no complete response. */
export type AcmeRequest = (question: {
  readonly url: string
  readonly method: 'GET' | 'HEAD' | 'POST'
  readonly body?: string
  readonly accept?: string
}) => Promise<HttpReply>

export interface HttpReply {
  readonly status: number
  /** Keyed by lower-case name. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: string
}

export interface SessionOptions {
  readonly directoryUrl: string
  /** P-256. */
  readonly accountKey: KeyObject
  readonly send: AcmeRequest
  /** Such as `mailto:…`; may be empty. */
  readonly contact: readonly string[]
  readonly external?: ExternalAccount
  readonly now: () => number
}

export interface AcmeResponse {
  readonly reply: HttpReply
  /** The body if it is a JSON object; otherwise empty. */
  readonly json: Readonly<Record<string, unknown>>
}

export interface Session {
  /**
   * Sends a request signed by the account, which is created if necessary. Faults: `certificate/refused`,
   * `net/unreachable`.
   */
  post(url: string, payload: object | '', accept?: string): Promise<AcmeResponse>
  /** Revokes a certificate whose key is compromised, with the signature of that key (§7.6). Faults as `post`. */
  revoke(certificate: Certificate): Promise<void>
  /** URL of a resource in the directory; undefined if the authority does not have it. */
  resource(name: 'newOrder' | 'renewalInfo'): Promise<string | undefined>
  /** Sends a request that is not signed. It throws the same Faults. */
  get(url: string): Promise<AcmeResponse>
  /** Returns the earliest time for the next signed request. */
  pauseEndsAt(): number
  /** Returns why the authority refused the account, until it accepts it again. */
  accountRefusal(): string | undefined
  /** Registers the account if necessary. A recent refusal is repeated without a request. Faults as `post`. */
  register(): Promise<string>
  /** Faults as `post`. */
  requiresExternalAccount(): Promise<boolean>
}

/** Reads the metadata of a directory (§7.1.1). */
export function requiresExternalAccount(directory: AcmeResponse['json']): boolean {
  const meta = directory['meta'] as { externalAccountRequired?: unknown } | null | undefined
  return meta?.externalAccountRequired === true
}

/** The authority answered with 429 or 503, and named a time in Retry-After (RFC 8555 §6.6). */
export class PauseFault extends Fault {
  readonly endsAt: number

  constructor(what: string, endsAt: number) {
    super('certificate/refused', what)
    this.endsAt = endsAt
  }
}

/** With one rejected nonce in five, as pebble is configured, one request in 400,000 fails. */
const triesMax = 8
/** If the authority asks for a longer pause, it is queried again after a day. */
export const pauseMsMax = 24 * 3_600_000
const badNonce = 'urn:ietf:params:acme:error:badNonce'
const alreadyRevoked = 'urn:ietf:params:acme:error:alreadyRevoked'
/** Errors that concern the account, whatever the request (§6.7). */
const accountErrors = ['accountDoesNotExist', 'externalAccountRequired', 'userActionRequired'].map(
  name => `urn:ietf:params:acme:error:${name}`,
)
const unauthorized = 'urn:ietf:params:acme:error:unauthorized'
const refusalKeptMs = 10 * 60_000
/** Reason code of RFC 5280 §5.3.1. */
const keyCompromise = 1

type SignedPost = (
  url: string,
  payload: object | '',
  how?: { key?: KeyObject; kid?: string; accept?: string | undefined },
) => Promise<AcmeResponse>

export function createSession(options: SessionOptions): Session {
  const { accountKey, directoryUrl, contact, external, now } = options
  const { protocol } = new URL(directoryUrl)
  let directory: AcmeResponse['json'] | undefined
  let account: Promise<string> | undefined
  let refusal: { readonly fault: Fault; readonly at: number } | undefined
  const nonces: string[] = []
  /** The authority requested this pause with its last rejection. */
  let pauseEndsAt = 0

  const exchange = async (question: Parameters<AcmeRequest>[0]): Promise<AcmeResponse> => {
    const reply = await options.send(question).catch(cause => {
      throw unreachable(question.url, cause)
    })
    // Only a few are kept: they expire, and an authority that sends thousands must not fill the memory.
    const nonce = reply.headers['replay-nonce']
    if (typeof nonce === 'string' && nonce.length <= 200 && nonces.length < 8) nonces.push(nonce)
    return { reply, json: parseObject(reply.body) }
  }
  const rejection = (url: string, { reply, json }: AcmeResponse): Fault => {
    const fault = authorityError(url, reply, json)
    const ms = [429, 503].includes(reply.status) ? retryAfterMs(reply, now(), pauseMsMax) : undefined
    if (ms === undefined) return fault
    if (reply.status === 503) pauseEndsAt = now() + ms
    return new PauseFault(fault.message, now() + ms)
  }
  const getDirectory = async (): Promise<AcmeResponse['json']> => {
    if (directory !== undefined) return directory
    const { reply, json } = await exchange({ url: directoryUrl, method: 'GET' })
    if (reply.status !== 200 || typeof json['newOrder'] !== 'string')
      throw rejection(directoryUrl, { reply, json })
    directory = json
    return json
  }
  const addressIn = async (name: string): Promise<string | undefined> => {
    const url = (await getDirectory())[name]
    return typeof url === 'string' ? requireUrl(url, protocol) : undefined
  }
  const nonce = async (): Promise<string> => {
    const ready = nonces.pop()
    if (ready !== undefined) return ready
    const url = (await addressIn('newNonce')) ?? directoryUrl
    const answer = await exchange({ url, method: 'HEAD' })
    if ([429, 503].includes(answer.reply.status)) throw rejection(url, answer)
    const fresh = nonces.pop()
    if (fresh === undefined)
      throw new Fault('certificate/refused', `the authority returned no nonce at ${url}`)
    return fresh
  }
  const postSigned: SignedPost = async (url, payload, { key = accountKey, kid, accept } = {}) => {
    const pauseS = Math.ceil((pauseEndsAt - now()) / 1000)
    if (pauseS > 0)
      throw new PauseFault(`the authority accepts no requests for another ${pauseS} s`, pauseEndsAt)
    for (let tries = 1; ; tries++) {
      const body = signedBody(payload, key, { nonce: await nonce(), url, kid })
      const answer = await exchange({ url, method: 'POST', body, ...(accept && { accept }) })
      if (answer.reply.status < 400 || answer.json['type'] === alreadyRevoked) return answer
      if (answer.json['type'] === badNonce && tries < triesMax) continue
      const fault = rejection(url, answer)
      if (key === accountKey && concernsAccount(url, kid, answer)) {
        refusal = { fault, at: now() }
        account = undefined
      }
      // A deactivated account gets this error (§7.3.6), but so may one host. The account's own URL tells them apart.
      const isAmbiguous = url === directory?.['newOrder'] && answer.json['type'] === unauthorized
      if (isAmbiguous && kid !== undefined && kid !== url && URL.parse(kid)?.protocol === protocol)
        await postSigned(kid, '', { kid }).catch(withoutFault)
      throw fault
    }
  }
  const concernsAccount = (url: string, kid: string | undefined, { reply, json }: AcmeResponse): boolean => {
    const { type } = json
    if (reply.status >= 500 || reply.status === 429 || typeof type !== 'string' || type === badNonce)
      return false
    if (url === kid) return type === unauthorized || accountErrors.includes(type)
    return url === directory?.['newAccount'] || accountErrors.includes(type)
  }
  const createAccount = async (): Promise<string> => {
    const url = (await addressIn('newAccount')) ?? directoryUrl
    const bound = external && { externalAccountBinding: externalAccountBinding(accountKey, external, url) }
    const payload = { termsOfServiceAgreed: true, ...(contact.length > 0 && { contact }), ...bound }
    const { reply, json } = await postSigned(url, payload)
    const location = reply.headers['location']
    if (typeof location !== 'string') throw authorityError(url, reply, json)
    refusal = undefined
    return location
  }
  const register = async (): Promise<string> => {
    if (refusal !== undefined && Math.abs(now() - refusal.at) < refusalKeptMs) throw refusal.fault
    account ??= createAccount().catch(error => {
      account = undefined
      throw error
    })
    return account
  }

  return {
    register,
    accountRefusal: () => refusal?.fault.message,
    requiresExternalAccount: async () => requiresExternalAccount(await getDirectory()),
    post: async (url, payload, accept) => {
      const kid = await register()
      return postSigned(requireUrl(url, protocol), payload, { kid, accept })
    },
    async revoke({ chain, key }) {
      const url = await addressIn('revokeCert')
      if (url === undefined)
        throw new Fault('certificate/refused', `${directoryUrl} does not support revocation`)
      const payload = {
        certificate: new X509Certificate(chain).raw.toString('base64url'),
        reason: keyCompromise,
      }
      const { reply, json } = await postSigned(url, payload, { key: createPrivateKey(key) })
      if (reply.status >= 300 && json['type'] !== alreadyRevoked) throw authorityError(url, reply, json)
    },
    resource: addressIn,
    pauseEndsAt: () => pauseEndsAt,
    async get(url) {
      const answer = await exchange({ url: requireUrl(url, protocol), method: 'GET' })
      if (answer.reply.status !== 200) throw authorityError(url, answer.reply, answer.json)
      return answer
    },
  }
}

/** The value of Retry-After (RFC 9110 §10.2.3) in ms, at most `waitMsMax`; undefined if absent or invalid. */
export function retryAfterMs({ headers }: HttpReply, now: number, waitMsMax: number): number | undefined {
  const value = headers['retry-after']
  if (typeof value !== 'string') return undefined
  const ms = /^\d{1,9}$/.test(value)
    ? 1000 * Number(value)
    : /GMT$/.test(value)
      ? Date.parse(value) - now
      : Number.NaN
  return Number.isFinite(ms) ? Math.min(Math.max(0, ms), waitMsMax) : undefined
}

function unreachable(url: string, cause: NodeJS.ErrnoException): Fault {
  // Node's message recommends a flag that the service does not take.
  const reason = isUntrustedCertificate(cause)
    ? `its certificate is not trusted (${cause.code}); a private authority needs certificates.trustFile`
    : cause.message
  return new Fault('net/unreachable', `the authority at ${url}: ${reason}`, { cause })
}

/** Checks a URL from the authority: it must not lead from https to another scheme. */
function requireUrl(url: string, protocol: string): string {
  if (url.length <= 2048 && URL.parse(url)?.protocol === protocol) return url
  throw new Fault('certificate/refused', `the authority returned an invalid URL: ${url.slice(0, 100)}`)
}

function parseObject(body: string): AcmeResponse['json'] {
  try {
    const value: unknown = JSON.parse(body)
    return typeof value === 'object' && value !== null ? (value as AcmeResponse['json']) : {}
  } catch {
    return {}
  }
}

/** An error document (RFC 7807) in one line. */
export function authorityError(
  what: string,
  { status }: Pick<HttpReply, 'status'>,
  json: AcmeResponse['json'],
): Fault {
  const { type, detail } = json
  const words = [type, detail].filter(word => typeof word === 'string').join(': ')
  return new Fault(
    'certificate/refused',
    `${what}: ${status}${words && ` ${printableText(words.slice(0, 500))}`}`,
  )
}
