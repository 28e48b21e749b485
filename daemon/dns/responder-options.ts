// The settings of a DNS server for its limits towards clients: for an edge and for `--standalone`.

import { randomBytes, randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { fromHex, utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { ResponderOptions } from '../../resolver/authoritative/responder.ts'
import type { LimitOptions } from '../../resolver/authoritative/response-rate-limit.ts'
import { createLimitLog } from '../../resolver/io/rate-limit-log.ts'

type Answering = Pick<
  ResponderOptions,
  'addressesMax' | 'udpBytesMax' | 'cacheMax' | 'usesSubnets' | 'cookies' | 'nsid' | 'idleTimeoutMs' | 'now'
> & { readonly limit: LimitOptions }

/** The part of the rate limit that a running server can change. */
export function ratesOf(
  settings: Settings,
): Pick<LimitOptions, 'answersPerS' | 'prefixAnswersPerS' | 'slip'> {
  return {
    answersPerS: settings['dns.rrl.responsesPerS'],
    prefixAnswersPerS: settings['dns.rrl.prefixResponsesPerS'],
    slip: settings['dns.rrl.slip'],
  }
}

/**
 * Part of the options of a responder. Cookies go by the wall clock, which servers that share a secret have in common;
 * a secret that is not set is drawn, and lives as long as the process.
 */
export function answeringFrom(settings: Settings, log: Log): Answering {
  const secret = settings['dns.cookieSecret']
  const nsid = settings['dns.nsid']
  return {
    addressesMax: settings['dns.addressesMax'],
    udpBytesMax: settings['dns.udpBytesMax'],
    cacheMax: settings['dns.answerCacheMax'],
    usesSubnets: settings['dns.clientSubnet'] === 'use',
    cookies: { secret: secret === '' ? randomBytes(16) : fromHex(secret)!, now: Date.now },
    limit: {
      ...ratesOf(settings),
      buckets: 2 ** settings['dns.rrl.bucketsLog2'],
      seed: randomInt(2 ** 32),
      now: realClock.now,
      onLimited: createLimitLog(log),
    },
    ...(nsid !== '' && { nsid: utf8(nsid) }),
    idleTimeoutMs: settings['dns.tcpIdleMs'],
    now: realClock.now,
  }
}

/** More would wait for the thread that answers. */
const workersMax = 5

/** Returns the number of threads for UDP on a machine with `cores`. */
export function workersFrom(settings: Pick<Settings, 'dns.workers'>, cores = availableParallelism()): number {
  const workers = settings['dns.workers']
  if (workers > 0) return workers
  return cores < 4 ? 1 : Math.min(workersMax, cores - 1)
}
