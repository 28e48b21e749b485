// A discovery proxy: what devices announce on the local networks of this machine can be found below a site.
//
// `inxt discovery enable` writes the domains to a file, with the permission of the owner of the site. So only who can
// write to the folder of an edge or a resolver can make it show its network. The file is read again every five seconds.

import * as v from 'valibot'
import { Fault, isFault } from '../../../../base/fault.ts'
import { dateOf, realClock } from '../../../../base/io/clock.ts'
import { readJson } from '../../../../base/io/file.ts'
import { startInterval } from '../../../../base/io/interval.ts'
import type { Log } from '../../../../base/io/log.ts'
import type { Infer } from '../../../../base/schema.ts'
import type { PeerId } from '../../../../overlay/peer-id.ts'
import {
  domainPrefix,
  encodeRegistration,
  registrationKey,
} from '../../../../overlay/records/dns-sd-registration.ts'
import { type SignedRecord, signRecord } from '../../../../overlay/records/record.ts'
import type { Sign } from '../../../../overlay/signature.ts'
import { browseLinks } from '../../../../resolver/io/link-browser.ts'
import type { LinkService } from '../../../../resolver/multicast/find-local-services.ts'
import { createLinkPublisher, type LinkPublisher, type Offer } from '../publish-local-devices.ts'

const proxyDomain = v.object({
  /** Domain without the suffix, such as `lab.mysite`. */
  domain: v.string(),
  admission: v.object({ untilAt: v.pipe(v.number(), v.safeInteger()), signature: v.string() }),
  /** Only clients in these networks find the services. Without it, everybody does. */
  allow: v.optional(v.array(v.string())),
})
const proxyFile = v.object({ version: v.literal(1), domains: v.array(proxyDomain) })

export type ProxyDomain = Infer<typeof proxyDomain>

export interface ProxyIdentity {
  readonly id: PeerId
  readonly sign: Sign
}

export interface ProxyOptions {
  /** `inxt discovery` writes this file. It need not exist. */
  readonly file: string
  /** Returns the key that the owner admitted. It is called only if there is a domain. */
  readonly identity: () => Promise<ProxyIdentity>
  /** Returns the nearest edge, or undefined while none is known. */
  readonly edge: () => PeerId | undefined
  /** Whether this process is that edge. */
  readonly isTied: boolean
  /** Sends a registration to the network; rejects with a Fault. */
  readonly submit: (record: SignedRecord) => Promise<void>
  /** Services of this process, which are registered too. */
  readonly own?: readonly LinkService[]
  readonly log: Log
}

export const proxyFileName = 'discovery.json'
const fileIntervalMs = 5000
const domainsMax = 20

/** Faults: state/broken, config/unreadable. */
export async function readProxyDomains(file: string): Promise<readonly ProxyDomain[]> {
  const json = await readJson(file)
  if (json === undefined) return []
  if (v.is(proxyFile, json)) return json.domains.slice(0, domainsMax)
  throw new Fault('state/broken', `${file} is not a list of domains`)
}

/** Registers services below one domain with the key of this process. */
export interface DomainRegistrar {
  readonly domain: string
  readonly allow: readonly string[]
  /** Rejects with a Fault. */
  register(type: string, offer: Offer, leaseMs: number): Promise<SignedRecord>
  withdraw(record: SignedRecord): Promise<void>
}

export interface Proxy extends AsyncDisposable {
  /** Returns one registrar for each domain. The array is the same until they change. */
  registrars(): readonly DomainRegistrar[]
}

export function startProxy(options: ProxyOptions): Proxy {
  const { file, log } = options
  const publishers = new Map<string, LinkPublisher>()
  let registrars: readonly DomainRegistrar[] = []
  let endBrowsing: (() => void) | undefined
  let problem = ''
  const open = async (domain: ProxyDomain): Promise<LinkPublisher> => {
    const registrar = registrarFor(options, await options.identity(), domain)
    registrars = [...registrars.filter(one => one.domain !== domain.domain), registrar]
    return publisherFor(options, registrar)
  }
  const follow = async (): Promise<void> => {
    const domains = await readProxyDomains(file)
    const wanted = new Map(domains.map(domain => [JSON.stringify(domain), domain]))
    // A changed domain has the same record keys, so its withdrawals must come first.
    for (const [key, publisher] of publishers) {
      if (wanted.has(key)) continue
      publishers.delete(key)
      await publisher.close()
    }
    for (const [key, domain] of wanted) if (!publishers.has(key)) publishers.set(key, await open(domain))
    const isWanted = ({ domain }: DomainRegistrar): boolean => domains.some(one => one.domain === domain)
    if (!registrars.every(isWanted)) registrars = registrars.filter(isWanted)
    if (publishers.size > 0) endBrowsing ??= browse()
    else endBrowsing = void endBrowsing?.()
    problem = ''
  }
  const browse = (): (() => void) =>
    browseLinks({
      onServices(services) {
        for (const publisher of publishers.values()) publisher.update([...(options.own ?? []), ...services])
      },
    })
  const note = (error: unknown): void => {
    if (!isFault(error)) log.error({ err: error }, 'the discovery proxy failed because of a bug')
    else if (error.message !== problem)
      log.warn({ what: error.message }, 'the domains of the discovery proxy are unknown')
    problem = isFault(error) ? error.message : ''
  }
  let first = follow().catch(note)
  const end = startInterval(fileIntervalMs, () => first.then(follow), note)
  return {
    registrars: () => registrars,
    async [Symbol.asyncDispose]() {
      end()
      await first
      first = Promise.resolve()
      endBrowsing?.()
      if (options.isTied) return // they end with this process
      await Promise.all([...publishers.values()].map(publisher => publisher.close()))
    },
  }
}

function registrarFor(
  { submit }: ProxyOptions,
  { id, sign }: ProxyIdentity,
  { domain, admission, allow = [] }: ProxyDomain,
): DomainRegistrar {
  const signed = (key: string, value: Uint8Array, expiresAt: number, sequenceMin = 0): SignedRecord => {
    const sequence = Math.max(dateOf(realClock.now()), sequenceMin)
    return signRecord({ key, value, publisher: id, sequence, expiresAt }, sign)
  }
  domainPrefix(domain)
  return {
    domain,
    allow,
    async register(type, offer, leaseMs) {
      const registration = { ...offer, admission }
      const key = registrationKey(domain, type, registration)
      const record = signed(key, encodeRegistration(registration), dateOf(realClock.now()) + leaseMs)
      await submit(record)
      return record
    },
    withdraw: ({ key, expiresAt, sequence }) =>
      submit(signed(key, new Uint8Array(0), expiresAt, sequence + 1)),
  }
}

function publisherFor({ edge, isTied, log }: ProxyOptions, registrar: DomainRegistrar): LinkPublisher {
  const { domain, allow, register, withdraw } = registrar
  return createLinkPublisher({
    edge,
    isTied,
    allow,
    register,
    withdraw,
    now: realClock.now,
    onRefused: (name, what) =>
      log.warn({ domain, name, what }, 'a service of the local network is not registered'),
  })
}
