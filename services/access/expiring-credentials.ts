// Finds the credentials that expire soon. Keys are in the roster. Redis passwords and purge keys are stored nowhere, so
// an edge knows only those that clients show it.

import { LRUCache } from 'lru-cache'
import { dayMs } from '../../base/time-units.ts'
import { expiryText, keyExpiry, noticeMs } from '../../registry-contract/names/key-expiry.ts'
import type { TeamKey } from '../../registry-contract/names/roster.ts'
import type { Finding } from '../health/warnings.ts'
import type { ShownCredential } from '../host.ts'

/** A key with a shorter lifetime was made for one job. */
const lifetimeMsMin = 3 * dayMs
/** `inxt purge` signs a key for ten minutes, by a clock that may be ahead. */
const ownPurgeKeyMsMax = 2 * 3_600_000
const kinds = {
  redis: { noun: 'Redis password', command: 'inxt redis' },
  purge: { noun: 'purge key', command: 'inxt key purge' },
}

export class ExpiringCredentials {
  readonly #shown = new LRUCache<string, ShownCredential & { readonly usedAt: number }>({ max: 200 })

  note(credential: ShownCredential, date: number): void {
    const { kind, site, untilAt } = credential
    if (kind === 'purge' && untilAt - date < ownPurgeKeyMsMax) return
    if (untilAt - date <= noticeMs) this.#shown.set(`${kind}:${site}`, { ...credential, usedAt: date })
  }

  /** A finding lasts until a day after the expiry of a key, or after the last use of another credential. */
  findings(keys: readonly TeamKey[], date: number): Finding[] {
    const newest = new Map(keys.map(key => [key.name, key]))
    const found: Finding[] = [...newest.values()].flatMap(key => {
      const { untilAt = 0, madeAt = 0 } = key
      const expiry = untilAt - madeAt >= lifetimeMsMin && date < untilAt + dayMs && keyExpiry(key, date)
      return expiry ? { subject: key.name, ...expiry } : []
    })
    for (const [subject, { kind, site, untilAt, usedAt }] of this.#shown) {
      if (date >= usedAt + dayMs) continue
      const { noun, command } = kinds[kind]
      const hint = `Give its programs a new one from \`${command} ${site}\`. The warning ends a day after its last use.`
      found.push({ subject, cause: expiryText(`a ${noun} of ${site}`, untilAt, date), hint })
    }
    return found
  }
}
