// Registers the services of the local network below a domain, and keeps them registered while devices announce them: a
// discovery proxy (RFC 8766) that asks in advance, so that no client waits for the network.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { encodeText, type Registration } from '../../../overlay/records/dns-sd-registration.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { LinkService } from '../../../resolver/multicast/find-local-services.ts'

export type Offer = Omit<Registration, 'admission'>

export interface LinkPublisherOptions {
  /** Returns the nearest edge, or undefined while none is known. */
  readonly edge: () => string | undefined
  /** Whether that edge is the proxy, so that its services end with it. */
  readonly isTied: boolean
  /** Client networks that can discover the services. An empty list allows everybody. */
  readonly allow: readonly string[]
  /** Rejects with a Fault. */
  readonly register: (type: string, offer: Offer, leaseMs: number) => Promise<SignedRecord>
  readonly withdraw: (record: SignedRecord) => Promise<void>
  /** Called when a service cannot be registered, once for each. */
  readonly onRefused: (name: string, what: string) => void
  /** Returns the time of a monotonic clock in ms. */
  readonly now: () => number
}

interface Published {
  /** Undefined during the first attempt, and after a failed one. */
  record?: SignedRecord
  /** A withdrawal waits for this attempt, which would otherwise leave the device registered. */
  publishing?: Promise<void>
  renewAt: number
  isRefused: boolean
  /** JSON of the last registration. */
  offer: string
}

/** A proxy that disappears leaves its services for this time; a tied one only until its edge counts as dead. */
const leaseMs = 10 * 60_000
/** RFC 9664 renews at 80 % of a lease. */
const renewAfterMs = 0.8 * leaseMs
const retryMs = 30_000
/** More than a building has, and less than one site may have. */
const servicesMax = 1000
const textBytesMax = 800

export interface LinkPublisher {
  /** Call it about once a second with all services of the network. */
  update(services: readonly LinkService[]): void
  /** Withdraws everything. */
  close(): Promise<void>
}

export function createLinkPublisher(options: LinkPublisherOptions): LinkPublisher {
  const { edge, register, withdraw, onRefused, now } = options
  const published = new Map<string, Published>()
  const publish = async (type: string, offer: Offer, entry: Published): Promise<void> => {
    entry.renewAt = now() + renewAfterMs
    try {
      entry.record = await register(type, { ...offer, edge: edge() ?? '' }, leaseMs)
      entry.isRefused = false
    } catch (error) {
      if (!isFault(error)) throw error
      if (!entry.isRefused) onRefused(offer.name, error.message)
      entry.isRefused = true
      entry.renewAt = now() + retryMs
    }
  }
  const remove = async (key: string, entry: Published): Promise<void> => {
    published.delete(key)
    await entry.publishing
    // A device that has returned meanwhile has a record with the same key.
    if (entry.record !== undefined && !published.has(key)) await withdraw(entry.record).catch(withoutFault)
  }
  return {
    update(services) {
      const present = new Set<string>()
      for (const service of services.slice(0, servicesMax)) {
        const offer = offerOf(service, options)
        // These fields make the key of the record, so a device with a new text replaces its record.
        const key = JSON.stringify([service.type, offer.name.toLowerCase(), offer.hosts, offer.port])
        if (present.has(key)) continue // two interfaces in one network
        present.add(key)
        const entry = published.getOrInsert(key, { renewAt: 0, isRefused: false, offer: '' })
        const text = JSON.stringify(offer)
        if (entry.renewAt <= now() || entry.offer !== text)
          entry.publishing = publish(service.type, offer, entry)
        entry.offer = text
      }
      for (const [key, entry] of published) if (!present.has(key)) void remove(key, entry)
    },
    async close() {
      await Promise.all([...published].map(([key, entry]) => remove(key, entry)))
    },
  }
}

function offerOf(
  { name, port, subtypes, text, addresses }: LinkService,
  { allow, isTied }: LinkPublisherOptions,
): Offer {
  return {
    name,
    hosts: addresses.toSorted().slice(0, 4),
    port,
    weight: 1,
    subtypes: subtypes.toSorted().slice(0, 16),
    text: textOf(text),
    check: 'none',
    allow,
    state: 'passing',
    edge: '',
    isTied,
  }
}

/** Keeps the strings that fit into a registration. The first ones matter most (RFC 6763 §6.2). */
function textOf(strings: readonly Uint8Array[]): string {
  let size = 0
  const fitting = strings.filter(({ length }) => (size += 1 + length) <= textBytesMax)
  return encodeText(fitting)
}
