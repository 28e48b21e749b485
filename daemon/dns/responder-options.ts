// The settings of a DNS server for its limits towards clients: for an edge and for `inxt serve dns`.

import { randomBytes, randomInt } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { fromHex, utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { ResponderOptions } from '../../resolver/authoritative/responder.ts'
import { allocateLimitTables, type LimitOptions } from '../../resolver/authoritative/response-rate-limit.ts'
import { ZoneQueryCounter } from '../../resolver/authoritative/zone-query-counter.ts'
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

/** The cookie secret and the rate limit, which all responders of a server have in common. */
export interface SharedProtection extends Required<Pick<LimitOptions, 'buckets' | 'tables' | 'seed'>> {
  readonly secret: Uint8Array
}

/** A secret that is not set is random, and lives as long as the process. */
export function createProtection(settings: Settings): SharedProtection {
  const secret = settings['dns.cookieSecret']
  const buckets = 2 ** settings['dns.rrl.bucketsLog2']
  return {
    secret: secret === '' ? randomBytes(16) : fromHex(secret)!,
    buckets,
    tables: allocateLimitTables(buckets),
    seed: randomInt(2 ** 32),
  }
}

/** Returns part of the options of a responder. Cookies use the wall clock, which servers with one secret share. */
export function answeringFrom(
  settings: Settings,
  log: Log,
  protection = createProtection(settings),
): Answering {
  const { secret, ...tables } = protection
  const nsid = settings['dns.nsid']
  return {
    addressesMax: settings['dns.addressesMax'],
    udpBytesMax: settings['dns.udpBytesMax'],
    cacheMax: settings['dns.answerCacheMax'],
    usesSubnets: settings['dns.clientSubnet'] === 'use',
    cookies: { secret, now: Date.now },
    limit: {
      ...ratesOf(settings),
      ...tables,
      now: realClock.now,
      onLimited: createLimitLog(log),
    },
    ...(nsid !== '' && { nsid: utf8(nsid) }),
    idleTimeoutMs: settings['dns.tcpIdleMs'],
    now: realClock.now,
  }
}

/** Returns undefined if the operator has turned the statistics off. */
export function zoneCounterFrom(settings: Settings): ZoneQueryCounter | undefined {
  return settings['dns.statistics'] === 'on' ? new ZoneQueryCounter(randomInt(2 ** 32)) : undefined
}

/** More workers would only wait for the thread that answers. */
const workersMax = 5

/** Returns the number of threads for UDP on a machine with `cores`. */
export function workersFrom(settings: Pick<Settings, 'dns.workers'>, cores = availableParallelism()): number {
  const workers = settings['dns.workers']
  if (workers > 0) return workers
  return cores < 4 ? 1 : Math.min(workersMax, cores - 1)
}
