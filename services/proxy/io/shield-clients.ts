// One thread's connections to the shields of origins.

import type { Duplex } from 'node:stream'
import type { Meter } from '../../../base/meter.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createOrigin, type OriginClient } from '../../../edge/io/origin/origin-client.ts'
import { originTimeouts } from '../../../edge/io/origin/origin-rules.ts'
import type { Origin } from '../../../edge/proxy/origin-messages.ts'
import { withChanges } from '../../../edge/semantics/message.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'

export const purgesField = 'inxt-purges'
/** After a failed connection, requests go to the origin directly for this long. */
const skippedMs = 5000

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
  skippedUntil: number
}

export class ShieldClients {
  readonly #options: Options
  readonly #shields = new Map<PeerId, Shield>()

  constructor(options: Options) {
    this.#options = options
  }

  wayTo(chosen: ChosenShield | undefined): Origin | undefined {
    if (chosen === undefined) return undefined
    const { now, meter } = this.#options
    const shield = this.#shields.get(chosen.peer) ?? this.#open(chosen)
    if (now() < shield.skippedUntil) return undefined
    return {
      name: shield.client.name,
      async request(request) {
        meter.count('origin.shielded')
        const outcome = await shield.client.request(
          withChanges(request, { fields: [...request.fields, [purgesField, chosen.purges]] }),
        )
        if ('failure' in outcome && outcome.failure === 'down') shield.skippedUntil = now() + skippedMs
        return outcome
      },
    }
  }

  /** The requests that wait for any other shield fail, and so go to the origin. */
  keepOnly(peers: readonly PeerId[]): void {
    for (const [peer, { client }] of this.#shields)
      if (!peers.includes(peer) && this.#shields.delete(peer)) void client.close()
  }

  #open({ peer, address }: ChosenShield): Shield {
    const { settings, connect } = this.#options
    const url = `http://${address}`
    const client = createOrigin({ url, ...originTimeouts(settings), connect: () => connect(peer) })
    const shield = { client, skippedUntil: 0 }
    this.#shields.set(peer, shield)
    return shield
  }
}
