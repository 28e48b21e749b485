// One thread's connections to the shields of origins.

import type { Duplex } from 'node:stream'
import type { Meter } from '../../../base/meter.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createOrigin, type OriginClient } from '../../../edge/io/origin/origin-client.ts'
import { originTimeouts } from '../../../edge/io/origin/origin-rules.ts'
import { isRepeatable, type Origin } from '../../../edge/proxy/origin-messages.ts'
import type { ShieldUse } from '../../../edge/proxy/other-edges.ts'
import { acceptsPacked, unpacked } from '../../../edge/proxy/shield-coding.ts'
import { isNamed, withChanges } from '../../../edge/semantics/message.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'

export const purgesField = 'inxt-purges'
/** After a failed connection, requests go to the origin directly for this long. */
const skippedMs = 5000
/** Further requests go directly, so that slow visitors cannot take all streams between two edges. */
export const relayedMax = 128

/** The shield for one request. */
export interface ChosenShield {
  readonly peer: PeerId
  readonly address: string
  /** The site's latest purges at this edge. */
  readonly purges: string
}

interface Options {
  readonly settings: Settings
  readonly meter: Meter
  readonly now: () => number
  readonly connect: (peer: PeerId) => Promise<Duplex>
}

interface Shield {
  readonly client: OriginClient
  /** For requests that cannot be repeated. */
  readonly onceClient: OriginClient
  relayedCount: number
  skippedUntil: number
}

export class ShieldClients {
  readonly #options: Options
  readonly #shields = new Map<PeerId, Shield>()

  constructor(options: Options) {
    this.#options = options
  }

  wayTo(chosen: ChosenShield | undefined, use: ShieldUse): Origin | undefined {
    if (chosen === undefined) return undefined
    const { now, meter } = this.#options
    const shield = this.#shields.get(chosen.peer) ?? this.#open(chosen)
    if (now() < shield.skippedUntil) return undefined
    return {
      name: shield.client.name,
      async request(request) {
        if (use !== 'cache' && shield.relayedCount >= relayedMax)
          return { failure: 'busy', what: 'too many requests are relayed' }
        if (use !== 'function') meter.count('origin.shielded')
        const fields = request.fields.filter(([name]) => !isNamed(name, purgesField))
        if (use !== 'function') fields.push(acceptsPacked)
        const sending = (isRepeatable(request) ? shield.client : shield.onceClient).request(
          withChanges(request, { fields: [...fields, [purgesField, chosen.purges]] }),
        )
        if (use !== 'cache') {
          const release = (): void => void shield.relayedCount--
          shield.relayedCount++
          sending.then(outcome => ('failure' in outcome ? undefined : outcome.ended)).then(release, release)
        }
        const outcome = await sending
        if ('failure' in outcome && outcome.failure === 'down') shield.skippedUntil = now() + skippedMs
        return 'failure' in outcome || use === 'function' ? outcome : unpacked(outcome)
      },
    }
  }

  /** Repeatable requests that wait for any other shield fail, and so go to the origin. The others may still finish. */
  keepOnly(peers: readonly PeerId[]): void {
    for (const [peer, { client, onceClient }] of this.#shields) {
      if (peers.includes(peer)) continue
      this.#shields.delete(peer)
      void client.close()
      void onceClient.close('finish')
    }
  }

  #open({ peer, address }: ChosenShield): Shield {
    const { settings, connect } = this.#options
    const url = `http://${address}`
    const open = () =>
      createOrigin({ url, ...originTimeouts(settings), isConcurrent: true, connect: () => connect(peer) })
    const shield = { client: open(), onceClient: open(), relayedCount: 0, skippedUntil: 0 }
    this.#shields.set(peer, shield)
    return shield
  }
}
