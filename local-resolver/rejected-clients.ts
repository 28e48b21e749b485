// The clients whose queries were rejected lately, for the page and `inxt resolver status`. They stay in memory, because
// anybody can send such queries.

import { LRUCache } from 'lru-cache'
import type { Rejection } from './recursive/responder.ts'

const shownMax = 5
const shownMs = 3_600_000
const texts: Readonly<Record<Rejection, string>> = {
  limited:
    'sent too many queries at once in the last hour, and some of them failed. Other clients keep their share.',
  refused:
    'was refused in the last hour. If it is your device, for example in a VPN, add its address or network to ' +
    '"allow" in the configuration file. Otherwise block it in your firewall.',
}

const newTimes = () => new LRUCache<string, number>({ max: shownMax })

export class RejectedClients {
  readonly counts = { limited: 0, refused: 0 }
  readonly #lastAt = { limited: newTimes(), refused: newTimes() }

  add(client: string, why: Rejection, now: number): void {
    this.counts[why]++
    this.#lastAt[why].set(client, now)
  }

  problems(
    now: number,
    isAllowed: (client: string) => boolean,
    describe: (client: string) => string,
  ): string[] {
    return (['limited', 'refused'] as const).flatMap(why =>
      [...this.#lastAt[why]]
        .filter(([client, at]) => now - at < shownMs && (why === 'limited' || !isAllowed(client)))
        .map(([client]) => `${describe(client)} ${texts[why]}`)
        .sort(),
    )
  }
}
