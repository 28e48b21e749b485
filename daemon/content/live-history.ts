// Finds out on the chain who made a version of a site live. A publisher's list of kept versions cannot prove that.

import { LRUCache } from 'lru-cache'
import { withoutFault } from '../../base/fault.ts'

export interface LiveHistoryOptions {
  /** Returns the accounts whose transactions made the version live. Faults of the chain. */
  readonly read: (label: string, root: string) => Promise<readonly string[]>
  /** Returns the number of the last change of the name. */
  readonly sequenceOf: (label: string) => number | undefined
  /** Whether the code of this account may still run with the secrets of the site. */
  readonly isTrusted: (label: string, account: string) => boolean
  readonly now: () => number
}

interface Reading {
  readonly sequence: number | undefined
  readonly at: number
  /** It is undefined if the chain could not be read. */
  readonly senders: Promise<readonly string[] | undefined>
}

const versionsMax = 10_000
const retryMs = 10_000

/** The chain is read once for each version, and again after a change of the name while the answer is no. */
export function createLiveCheck({ read, sequenceOf, isTrusted, now }: LiveHistoryOptions) {
  const readings = new LRUCache<string, Reading>({ max: versionsMax })
  return async function wasLive(label: string, root: string): Promise<boolean> {
    const key = `${label} ${root}`
    const known = readings.get(key)
    if (known !== undefined) {
      const senders = await known.senders
      if (senders?.some(account => isTrusted(label, account))) return true
      if (senders === undefined ? now() - known.at < retryMs : known.sequence === sequenceOf(label))
        return false
    }
    if (readings.peek(key) === known)
      readings.set(key, {
        sequence: sequenceOf(label),
        at: now(),
        senders: read(label, root).catch(withoutFault),
      })
    return (await readings.peek(key)?.senders)?.some(account => isTrusted(label, account)) === true
  }
}
