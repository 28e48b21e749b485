// Gets one certificate: the steps of RFC 8555 §7.4 in order.
//
//   order → authorizations → challenge prepared → validated → certificate request → issued → chain
//
// Each status is polled with the pauses that the authority requests, until a deadline. A challenge is prepared before
// the authority is notified, and always withdrawn, so a failed order leaves nothing behind. An order of an earlier
// run continues where it stopped.

import { backoffDelayMs } from '../../base/backoff.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { type AcmeResponse, authorityError, PauseFault, retryAfterMs, type Session } from './acme-session.ts'

export type ChallengeType = 'tls-alpn-01' | 'http-01' | 'dns-01'

/** The authority did not find the answer. That ends the order (RFC 8555 §7.1.6), so another type needs a new one. */
export class ChallengeFault extends Fault {
  readonly type: ChallengeType

  constructor(type: ChallengeType, cause: Fault) {
    super('certificate/refused', `${type}: ${cause.message}`, { cause })
    this.type = type
  }
}

/** A text that the authority must find at the host. Not secret. */
export interface Challenge {
  readonly type: ChallengeType
  /** The name as ordered, possibly a wildcard. */
  readonly host: string
  readonly token: string
  /** `token.thumbprint`: the body of HTTP-01 (RFC 8555 §8.3). */
  readonly keyAuthorization: string
}

export interface OrderOptions {
  /** Lower-case DNS names. A wildcard needs DNS-01. */
  readonly names: readonly string[]
  /** PKCS #10 for exactly these names, DER. */
  readonly csr: Uint8Array
  readonly thumbprint: string
  /** The supported challenges, best first. */
  readonly types: readonly ChallengeType[]
  /** Resolves when the authority can check the challenge. The returned function withdraws it. */
  readonly prepare: (challenge: Challenge) => Promise<() => void>
  /** The certificate that this one replaces (RFC 9773 §5). */
  readonly replaces?: string
  /** URL of an order that an earlier run placed with this request; if absent, a new one is placed. */
  readonly placedUrl?: string
  /** Called with the URL of a new order before anything else happens. */
  readonly onPlaced: (orderUrl: string) => Promise<void>
  readonly now: () => number
  readonly pause: (ms: number) => Promise<void>
  /** Timeout of the whole order, including the download of the chain. */
  readonly totalMs: number
}

/** Returns the chain in PEM, the certificate first. Faults: `certificate/refused`, `net/unreachable`. */
export async function orderCertificate(session: Session, options: OrderOptions): Promise<string> {
  const { names, csr, placedUrl } = options
  const deadline = options.now() + options.totalMs
  const { orderUrl, answer } =
    placedUrl === undefined
      ? await placeOrder(session, options)
      : { orderUrl: placedUrl, answer: await session.post(placedUrl, '') }
  const { authorizations, finalize, status } = answer.json
  if (!Array.isArray(authorizations) || typeof finalize !== 'string') throw orderError(orderUrl, answer)
  if (authorizations.length > names.length) {
    throw new Fault(
      'certificate/refused',
      'the authority requires more authorizations than the order has names',
    )
  }
  // An order of an earlier run may be past this step.
  const wanted: unknown[] = status === 'pending' ? authorizations : []
  for (const authorization of wanted) {
    if (typeof authorization !== 'string') throw orderError(orderUrl, answer)
    await authorize(session, authorization, options, deadline)
  }
  const known = await poll(session, orderUrl, ['ready', 'valid'], options, deadline)
  if (known.json['status'] === 'ready')
    await session.post(finalize, { csr: Buffer.from(csr).toString('base64url') })
  const issued = await poll(session, orderUrl, ['valid'], options, deadline)
  const certificateUrl = issued.json['certificate']
  if (typeof certificateUrl !== 'string') throw authorityError(orderUrl, issued.reply, issued.json)
  const chain = await session.post(certificateUrl, '', 'application/pem-certificate-chain')
  return chain.reply.body
}

/** After a rejection, another kind of request may succeed. During a pause, none may be sent. */
export function isRejection(error: unknown): error is Fault {
  return isFault(error, 'certificate/refused') && !(error instanceof PauseFault)
}

async function placeOrder(
  session: Session,
  { names, replaces, onPlaced }: OrderOptions,
): Promise<{ orderUrl: string; answer: AcmeResponse }> {
  const url = await session.resource('newOrder')
  if (url === undefined) throw new Fault('certificate/refused', 'the authority accepts no orders')
  const identifiers = names.map(value => ({ type: 'dns', value }))
  const plain = (): Promise<AcmeResponse> => session.post(url, { identifiers })
  // An authority rejects the replacement of a certificate that another account ordered, or that was replaced before
  // (RFC 9773 §5). Another edge may have ordered the last one.
  const answer =
    replaces === undefined
      ? await plain()
      : await session.post(url, { identifiers, replaces }).catch(error => {
          if (isRejection(error)) return plain()
          throw error
        })
  const orderUrl = answer.reply.headers['location']
  if (typeof orderUrl !== 'string') throw authorityError(url, answer.reply, answer.json)
  await onPlaced(orderUrl)
  return { orderUrl, answer }
}

async function authorize(
  session: Session,
  url: string,
  options: OrderOptions,
  deadline: number,
): Promise<void> {
  const { reply, json } = await session.post(url, '')
  if (json['status'] === 'valid') return
  const name = (json['identifier'] as { value?: unknown } | undefined)?.value
  // RFC 8555 §7.1.4: the authorization of a wildcard has the name without it.
  const host = json['wildcard'] === true ? `*.${name}` : name
  if (typeof host !== 'string' || !options.names.includes(host)) throw authorityError(url, reply, json)
  const { challenge, challengeUrl } = chooseChallenge(json, host, options)
  const withdraw = await options.prepare(challenge)
  try {
    await session.post(challengeUrl, {})
    await poll(session, url, ['valid'], options, deadline).catch(error => {
      throw isRejection(error) ? new ChallengeFault(challenge.type, error) : error
    })
  } finally {
    withdraw()
  }
}

function chooseChallenge(
  { challenges }: AcmeResponse['json'],
  host: string,
  { types, thumbprint }: OrderOptions,
): { challenge: Challenge; challengeUrl: string } {
  const offered = (Array.isArray(challenges) ? challenges : []) as Record<string, unknown>[]
  for (const type of types) {
    const found = offered.find(one => one?.['type'] === type)
    const { token, url } = found ?? {}
    // RFC 8555 §8.3: base64url, which keeps a token from being a path.
    if (typeof token !== 'string' || typeof url !== 'string' || !/^[\w-]{1,256}$/.test(token)) continue
    return {
      challenge: { type, host, token, keyAuthorization: `${token}.${thumbprint}` },
      challengeUrl: url,
    }
  }
  const list = offered.map(one => one?.['type']).join(', ')
  throw new Fault('certificate/refused', `${host}: none of the offered challenges is supported: ${list}`)
}

const pauseMs = 1000
const pauseMsMax = 30_000

/** Polls until the status is one of `wanted`. The Fault for an invalid one has the reason of the failed challenge. */
async function poll(
  session: Session,
  url: string,
  wanted: readonly string[],
  { now, pause }: OrderOptions,
  deadline: number,
): Promise<AcmeResponse> {
  for (let round = 0; ; round++) {
    const answer = await session.post(url, '')
    const { reply, json } = answer
    const status = json['status']
    if (wanted.includes(status as string)) return answer
    if (status !== 'pending' && status !== 'processing' && status !== 'ready') throw orderError(url, answer)
    // Short at first, because a validation takes between a moment and a minute.
    const ms = retryAfterMs(reply, now(), pauseMsMax) ?? backoffDelayMs(100, round, pauseMs)
    if (now() + ms > deadline)
      throw new Fault('net/unreachable', `the authority did not finish in time (status ${status}): ${url}`)
    await pause(ms)
  }
}

function orderError(url: string, { reply, json }: AcmeResponse): Fault {
  const challenges = (Array.isArray(json['challenges']) ? json['challenges'] : []) as { error?: object }[]
  const error = challenges.find(one => one?.error)?.error ?? json['error'] ?? {}
  return authorityError(url, reply, error as AcmeResponse['json'])
}
