// Where a private network may have edges that the own copy of its chain does not name: among the members of the
// overlay, and among the name servers of the parent zone.

import { delay, realClock } from '../../base/io/clock.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { Overlay } from '../../overlay/overlay.ts'
import type { ServerAddress } from '../../registry-contract/built-in/whereabouts.ts'
import { createDelegationLookup } from '../../resolver/delegation/io/look-up-delegation.ts'
import { nameText } from '../../resolver/wire/name.ts'
import type { EdgeContext } from '../edge-context.ts'

/** After a start, other edges have this long to get in touch. */
const contactMs = 2000
const lookUpMs = 5000
/** Cache time of the parent zone's answer. Failures are cached for a tenth of it. */
const parentMs = 600_000
/** Cache time for a restored edge, which waits until the parent zone names it. */
const waitingMs = 10_000
/** Limit for each of the two sources. */
const addressesMax = 8

export class PossibleEdges {
  readonly #context: EdgeContext
  readonly #overlay = Promise.withResolvers<Pick<Overlay, 'status'> | undefined>()
  #parent:
    | { readonly addresses: readonly string[]; readonly at: number; readonly validMs: number }
    | undefined

  constructor(context: EdgeContext) {
    this.#context = context
  }

  /** `list` waits for this call. */
  watch(overlay: Pick<Overlay, 'status'>): void {
    const stopped = new AbortController()
    this.#context.stack.defer(() => stopped.abort())
    void delay(contactMs, stopped.signal).then(() => this.#overlay.resolve(overlay))
  }

  /** Neither source has a port, so it is that of this edge. */
  async list(known: readonly string[], stopped: AbortSignal): Promise<ServerAddress[]> {
    const { settings } = this.#context
    using stack = new DisposableStack()
    const stop = (): void => this.#overlay.resolve(undefined)
    stopped.addEventListener('abort', stop)
    stack.defer(() => stopped.removeEventListener('abort', stop))
    const [named, overlay] = await Promise.all([this.#nameServers(stopped), this.#overlay.promise])
    // A member can claim any address. A round trip shows that it answers there.
    const members = (overlay?.status().members ?? [])
      .filter(({ standing, rttMs }) => standing === 'alive' && rttMs.measured !== null)
      .map(({ host }) => host)
    const isNew = (address: string): boolean =>
      address !== settings['edge.address'] && !known.includes(address)
    const addresses = new Set([named, members].flatMap(list => list.filter(isNew).slice(0, addressesMax)))
    return [...addresses].map(address => ({ address, httpPort: publicPorts(settings).httpPort }))
  }

  /** Returns whether the parent zone names this edge, and no other. */
  async isOnlyNameServer(stopped: AbortSignal): Promise<boolean> {
    const named = await this.#nameServers(stopped, waitingMs)
    return named.length > 0 && named.every(address => address === this.#context.settings['edge.address'])
  }

  async #nameServers(stopped: AbortSignal, ageMsMax = parentMs): Promise<readonly string[]> {
    const { settings } = this.#context
    const suffix = settings['edge.suffix']
    if (!suffix.includes('.') || settings['dns.port'] !== 53) return []
    if (
      this.#parent !== undefined &&
      realClock.now() < this.#parent.at + Math.min(this.#parent.validMs, ageMsMax)
    )
      return this.#parent.addresses
    const roots = settings['domains.roots'].split(',')
    const lookup = createDelegationLookup({ roots, timeoutMs: 2000, totalMs: lookUpMs })
    stopped.addEventListener('abort', lookup.close)
    const finding = await lookup.find(suffix)
    stopped.removeEventListener('abort', lookup.close)
    lookup.close()
    const addresses = (finding.kind === 'delegated' ? finding.hosts : [])
      .filter(({ name }) => nameText(name).toLowerCase().replace(/\.$/, '').endsWith(`.ns.${suffix}`))
      .flatMap(host => host.addresses.filter(address => !address.includes(':')))
    const validMs = finding.kind === 'unclear' ? parentMs / 10 : parentMs
    this.#parent = { addresses, at: realClock.now(), validMs }
    return addresses
  }
}
