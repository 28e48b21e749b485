// What the rules of sites remember about clients at one edge: rates, wrong passwords, and bans.
//
// A page of another site can make a browser exceed a limit. So a limit with a ban counts such requests separately, and
// their ban is partial: it refuses only such requests. A scraper that imitates them gains one more budget.

import { crc32 } from 'node:zlib'
import type { TableMemory } from '../../base/io/threads/row-table.ts'
import { isInNetworks, networkOf, parseIpNetwork } from '../../base/ip-address.ts'
import type { SharedRates } from '../../base/limits/concurrent-rate-limiter.ts'
import { allocateKeyedRates, KeyedRates, type Rate } from '../../base/limits/keyed-rates.ts'
import { type RequestContext, required } from '../request-context.ts'
import type { IngressRequest, IngressResponse } from '../semantics/message.ts'
import { allocateBans, type Ban, BanTable } from './ban-table.ts'
import { mayBeCrossSite } from './cross-site.ts'
import { banned, tooMany } from './rule-responses.ts'
import type { SiteRule } from './site-rule.ts'

export type LimitRule = Extract<SiteRule, { action: 'limit' }>

export interface SiteBan extends Ban {
  /** Whether the ban refuses only cross-site requests and plain HTTP. */
  readonly isPartial: boolean
}

/** Shared by all workers. */
export interface LimitMemory {
  readonly rates: SharedRates
  readonly bans: TableMemory
}

export function allocateLimits(): LimitMemory {
  const bans = allocateBans()
  return { rates: allocateKeyedRates(bans.seeds[0]), bans }
}

/** Wrong passwords allowed per client and site. */
const wrongPasswords = { count: 20, periodS: 60 }

/** Below the ten redirects that Go's client follows. */
const repeatedRedirects = { count: 6, periodS: 10 }
/** URLs share this many counters, so that one client cannot fill the table. */
const redirectCounters = 64

export class ClientLimits {
  readonly memory: LimitMemory
  readonly bans: BanTable
  readonly #rates: KeyedRates

  constructor(memory = allocateLimits()) {
    this.memory = memory
    this.bans = new BanTable(memory.bans)
    this.#rates = new KeyedRates(memory.rates)
  }

  /** Returns the refusal if the request exceeds the rate. */
  countRequest(context: RequestContext, id: string, rule: LimitRule): IngressResponse | undefined {
    if (rule.statuses !== undefined) return undefined
    const counter = counterOf(id, rule.banS !== undefined && mayBeCrossSite(context.request))
    if (this.#take(context, counter, rule)) return undefined
    return this.#ban(context, counter, rule) ?? tooMany(rule)
  }

  countResponse(context: RequestContext, id: string, rule: LimitRule, status: number): void {
    if (!rule.statuses?.some(one => one === `${status}` || one === `${Math.floor(status / 100)}xx`)) return
    const counter = counterOf(id, mayBeCrossSite(context.request))
    if (!this.#take(context, counter, rule)) this.#ban(context, counter, rule)
  }

  /** Returns the refusal if the rule has banned the client. */
  findBan(context: RequestContext, id: string): IngressResponse | undefined {
    const { request } = context
    const { label } = required(context, 'site')
    const client = networkOf(request.client, 32)
    const endsAt = Math.max(
      this.bans.endOf(label, id, client),
      mayBeCrossSite(request) ? this.bans.endOf(label, counterOf(id, true), client) : 0,
    )
    if (endsAt <= request.receivedAt || this.#isSpared(request)) return undefined
    return banned(endsAt - request.receivedAt)
  }

  /** Returns whether the password is right, or the refusal if the client has guessed too often. */
  tryPassword(context: RequestContext, isRight: () => boolean): boolean | IngressResponse {
    if (!this.#take(context, 'password', wrongPasswords)) return tooMany(wrongPasswords)
    if (!isRight()) return false
    this.#rates.refund(keyOfVisitor(context, 'password', wrongPasswords), wrongPasswords)
    return true
  }

  /** Returns false if the client is redirected from this URL so often that it may be in a loop. */
  countRedirect(context: RequestContext): boolean {
    const counter = crc32(required(context, 'target').text) % redirectCounters
    return this.#take(context, `redirect ${counter}`, repeatedRedirects)
  }

  /** Returns the bans in force that the rules with these ids have imposed. */
  list(site: string, ids: readonly string[], now: number): SiteBan[] {
    const counters = new Map(
      ids.flatMap(rule =>
        [false, true].map(isPartial => [counterOf(rule, isPartial), { rule, isPartial }] as const),
      ),
    )
    return this.bans
      .list(site, [...counters.keys()], now)
      .map(ban => ({ ...ban, ...counters.get(ban.rule)! }))
  }

  /** Ends the bans that overlap an address or a network, and returns them. Their clients are counted afresh. */
  lift(site: string, rules: ReadonlyMap<string, LimitRule>, now: number, address?: string): SiteBan[] {
    const bans = this.list(site, [...rules.keys()], now)
    const lifted = address === undefined ? bans : bans.filter(overlapping(address))
    for (const ban of lifted) {
      const counter = counterOf(ban.rule, ban.isPartial)
      this.#rates.reset(keyOf(site, counter, rules.get(ban.rule)!, ban.client))
      this.bans.delete(site, { ...ban, rule: counter })
    }
    return lifted
  }

  #take(context: RequestContext, purpose: string, rate: Rate): boolean {
    return this.#rates.take(keyOfVisitor(context, purpose, rate), rate, context.request.receivedAt)
  }

  #ban(context: RequestContext, rule: string, { banS }: LimitRule): IngressResponse | undefined {
    if (banS === undefined || this.#isSpared(context.request)) return undefined
    const { client } = context.request
    const at = Math.floor(context.request.receivedAt)
    const ban = { client: networkOf(client, 32), rule, at, untilAt: at + 1000 * banS }
    this.bans.add(required(context, 'site').label, ban)
    return banned(1000 * banS)
  }

  #isSpared({ check, isFromFunction, client }: IngressRequest): boolean {
    return check !== undefined || isFromFunction === true || this.bans.spares(client)
  }
}

const counterOf = (id: string, isPartial: boolean): string => (isPartial ? `${id}/cross-site` : id)

const keyOf = (site: string, purpose: string, { count, periodS }: Rate, client: string): string =>
  `${site} ${purpose} ${count}/${periodS} ${client}`

const keyOfVisitor = (context: RequestContext, purpose: string, rate: Rate): string =>
  keyOf(required(context, 'site').label, purpose, rate, networkOf(context.request.client, 32))

function overlapping(address: string): (ban: Ban) => boolean {
  const networks = [parseIpNetwork(address)!]
  const own = networkOf(address.split('/')[0]!, 32)
  return ({ client }) => client === own || isInNetworks(client.split('/')[0]!, networks)
}
