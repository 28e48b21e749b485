// Automatic certificates of a server that answers all challenges itself: `inxt serve`, and the gateway of an edge.
//
// The server's own hosts are ordered at its start. A host that a visitor names is ordered at its first handshake, if
// the server accepts it. This file loads a large X.509 library, so it is imported only on demand.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import { utf8 } from '../../../base/bytes.ts'
import { boundedCache } from '../../../base/cache-bound.ts'
import { andThen } from '../../../base/concurrency/maybe-promise.ts'
import { withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { realClockHistory } from '../../../base/io/real-clock-history.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import { parentHost, wildcardFor } from '../../../base/text/wildcard-names.ts'
import type { CertificateManager, StartOrder } from '../../../edge/acme/certificate-manager.ts'
import type { Challenge, ChallengeType } from '../../../edge/acme/order-certificate.ts'
import { challengeCertificate } from '../../../edge/acme/x509.ts'
import { openLocalAuthority } from '../../../edge/io/tls/local-authority.ts'
import { bytesResponse, type Handler } from '../../../edge/semantics/message.ts'
import type { Certificates } from '../../../edge/tls/certificate-source.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { challengeLabel, withChallenges } from '../../../resolver/zone/acme-challenges.ts'
import { createZone } from '../../../resolver/zone/build-zone.ts'
import { readZone } from '../../../resolver/zone/parse-zone-file.ts'
import type { Zone } from '../../../resolver/zone/zone.ts'
import { AcmeAccount, type CertificateContext } from './acme-account.ts'

export interface ServedHosts {
  /** The server's own hosts. The first is not a wildcard, and is the name server for wildcard challenges. */
  readonly own: readonly [string, ...string[]]
  /** Whether another host gets a certificate. It rejects only for a bug. */
  readonly accepts?: (host: string) => Promise<boolean>
}

export interface OwnCertificates extends Certificates {
  /** The server answers DNS-01 challenges from these zones, one for each wildcard. */
  readonly zones: readonly Zone[]
  /** Answers HTTP-01 challenges before `handler`. */
  withChallenges(handler: Handler): Handler
  /** Orders what the own hosts lack. Call it when the listeners are open. */
  start(): void
}

export interface OwnOptions extends ServedHosts {
  /** Challenge types that the server listens for, in order of preference. */
  readonly types: readonly ChallengeType[]
  readonly onIssued?: (certificate: Certificate) => void
}

const challengePath = '/.well-known/acme-challenge/'
/** How long a host stays eligible for renewal after a handshake found its site. */
const acceptedMs = 3_600_000

/** Throws Fault `config/unreadable`. */
export async function openOwnCertificates(
  context: CertificateContext,
  options: OwnOptions,
): Promise<OwnCertificates> {
  if (context.settings['certificates.authority'] === 'local') return openLocal(context, options)
  const certificates = new OrderedCertificates(options)
  await certificates.open(context)
  return certificates
}

/** Opens a local authority that can certify only the server's own hosts and their subdomains. */
async function openLocal(
  { settings, folder, log }: CertificateContext,
  { own }: OwnOptions,
): Promise<OwnCertificates> {
  const at = settings['certificates.localFolder'] || join(folder, 'authority')
  const suffixes = own.filter(host => !host.startsWith('*.'))
  const { find } = await openLocalAuthority({
    folder: at,
    log,
    suffixes,
    ownNames: [own[0]],
    clock: realClock,
    clockHistory: realClockHistory,
    serves: () => true,
  })
  log.info({ file: join(at, 'local-authority.pem') }, 'browsers must trust the local authority')
  return { find, zones: [], withChallenges: handler => handler, start() {} }
}

class OrderedCertificates implements OwnCertificates {
  readonly zones: readonly Zone[]
  readonly #options: OwnOptions
  /** Holds the challenge of each running order, by host. */
  readonly #challenges = new Map<string, Challenge>()
  readonly #accepted = boundedCache<string, true>(100_000, { ttl: acceptedMs })
  #manager!: CertificateManager

  constructor(options: OwnOptions) {
    this.#options = options
    this.zones = options.own.filter(host => host.startsWith('*.')).map(wildcard => this.#zoneOf(wildcard))
  }

  async open(context: CertificateContext): Promise<void> {
    const { own, types, onIssued } = this.#options
    const prepare = async (challenge: Challenge) => {
      this.#challenges.set(challenge.host, challenge)
      return () => void this.#challenges.delete(challenge.host)
    }
    const account = new AcmeAccount(context, { seal: undefined, prepare, types })
    this.#manager = await account.manage({
      isServed: host => own.includes(host) || this.#accepted.has(host),
      obtain: (host, old, begin) =>
        account.order(host, old, own.includes(host) ? () => beyondLimit(begin) : begin),
      challenge: host => {
        const challenge = this.#challenges.get(host)
        return challenge && challengeCertificate(challenge, Date.now())
      },
      onStored: certificate => onIssued?.(certificate),
      onCheck: () => this.start(),
    })
  }

  start(): void {
    for (const host of this.#options.own) void this.#manager.findExact(host, 0)
  }

  find(name: string | undefined): ReturnType<Certificates['find']> {
    const { own, accepts } = this.#options
    if (name === undefined || accepts === undefined || own.includes(name) || this.#accepted.has(name))
      return this.#manager.find(name)
    const accept = async (): Promise<boolean> => {
      if (!/^([a-z0-9-]{1,63}\.)+[a-z0-9-]{1,63}$/.test(name) || !(await accepts(name))) return false
      this.#accepted.set(name, true)
      return true
    }
    return andThen(this.#manager.find(name), found => {
      if (found === undefined)
        return accept().then(isAccepted => (isAccepted ? this.#manager.find(name) : undefined))
      // The host has a certificate of its own, which has to be renewed.
      if (found !== this.#manager.findExact(wildcardFor(name), 0)) void accept()
      return found
    })
  }

  challenge(name: string): ReturnType<CertificateManager['challenge']> {
    return this.#manager.challenge(name)
  }

  withChallenges(handler: Handler): Handler {
    return request => {
      const { target } = request
      const found = target.startsWith(challengePath)
        ? [...this.#challenges.values()].find(({ token }) => target === challengePath + token)
        : undefined
      if (found === undefined || request.method !== 'GET') return handler(request)
      const body = utf8(found.keyAuthorization)
      return bytesResponse(200, [['Content-Length', `${body.length}`]], body)
    }
  }

  #zoneOf(wildcard: string): Zone {
    const [server] = this.#options.own
    const apex = parseName(`${challengeLabel}.${parentHost(wildcard)}`)
    const text = `@ 1 SOA ${server}. hostmaster.${server}. 1 3600 600 86400 1\n@ 3600 NS ${server}.\n`
    const challenges = (): string[] => {
      const challenge = this.#challenges.get(wildcard)
      return challenge === undefined ? [] : [hash('sha256', challenge.keyAuthorization, 'base64url')]
    }
    return withChallenges(createZone(readZone(text, apex).records, apex), { challenges })
  }
}

/** Ignores the hourly limit, so that visitors who exhaust it cannot block the server's own certificates. */
async function beyondLimit(startOrder: StartOrder): Promise<void> {
  await startOrder().catch(withoutFault)
}
