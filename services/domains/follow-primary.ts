// Edges as secondaries of an owner's primary. One edge transfers the zone and signs the difference as a change, with
// the key that it shares with the primary. The others get that change like any other.
//
// All edges agree on the order in which they take this job, so that two transfers do not mix. An edge that receives a
// NOTIFY, or finds the refresh interval over, asks them in that order until one succeeds.

import * as v from 'valibot'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { type Ask, openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { dataOfEntry, recordsOfSet, setsInSteps } from '../../resolver/changes/record-sets.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import type { BaseHost } from '../host.ts'
import type { BuiltZones } from './built-zones.ts'
import type { ChangeLogs } from './change-logs.ts'
import type { ChangeWithKey } from './change-with-key.ts'
import type { DomainSockets } from './io/domain-sockets.ts'
import { ownEdge, type ZoneSecrets } from './zone-secrets.ts'

export interface FollowerOptions {
  readonly host: BaseHost
  readonly logs: ChangeLogs
  readonly built: BuiltZones
  readonly secrets: ZoneSecrets
  readonly permits: (address: string) => boolean
  readonly sockets: Pick<DomainSockets, 'requestTransfer'>
  readonly change: ChangeWithKey
}

const request = v.object({ domain: v.string() })
const response = v.object({})
const candidatesMax = 3
/** Bounds of the SOA refresh interval. A failed transfer is retried after the minimum. */
const refreshS = { min: 30, max: 3600 }

interface State {
  dueAt: number
  isRunning: boolean
  problem: string | undefined
}

export class PrimaryFollower {
  readonly #options: FollowerOptions
  readonly #ask: Ask<typeof request, typeof response>
  readonly #states = new Map<string, State>()
  readonly #mutex = createKeyedMutex()
  /** Transfers that have not started yet. Requests that arrive meanwhile share them. */
  readonly #queued = new Map<string, Promise<void>>()

  constructor(options: FollowerOptions) {
    this.#options = options
    this.#ask = openJsonRequests(options.host.peers.channel, options.host.log, {
      name: 'domain-primary',
      request,
      response,
      bytesMax: 1024,
      timeoutMs: 30_000,
      answer: async ({ domain }, from) => {
        const caller = options.host.peers.members().find(({ peer }) => peer === from)
        const log = options.built.get(domain)?.log
        if (caller === undefined || log === undefined || !options.logs.admits(log, caller))
          throw new Fault('access/denied', `${domain} does not admit this edge`)
        await this.#pull(domain)
        return {}
      },
    })
  }

  notified(domain: string): void {
    this.#stateOf(domain).dueAt = 0
    this.round()
  }

  round(): void {
    const { host, built } = this.#options
    for (const domain of this.#states.keys())
      if (!built.get(domain)?.log.settings.primary) this.#states.delete(domain)
    for (const { log } of built.all()) {
      if (!log.settings.primary || !this.#options.logs.admits(log, ownEdge(host))) continue
      const state = this.#stateOf(log.id.domain)
      if (state.isRunning || state.dueAt > host.clock.now()) continue
      const admitted = host.peers
        .members()
        .flatMap(edge => (this.#options.logs.admits(log, edge) ? edge.peer : []))
      const candidates = rendezvous(log.id.domain, admitted, candidatesMax)
      const isDuty = state.dueAt === 0 || candidates.includes(host.peers.self)
      state.dueAt = host.clock.now() + refreshMsOf(log)
      if (!isDuty) continue
      state.isRunning = true
      void this.#refresh(log.id.domain, candidates, state)
        .catch(err => host.log.error({ err }, 'following a primary failed because of a bug'))
        .finally(() => {
          state.isRunning = false
        })
    }
  }

  problemsOf(domain: string): string[] {
    const problem = this.#states.get(domain)?.problem
    return problem === undefined ? [] : [`is not up to date with its primary: ${problem}`]
  }

  #stateOf(domain: string): State {
    return this.#states.getOrInsert(domain, { dueAt: 1, isRunning: false, problem: undefined })
  }

  async #refresh(domain: string, candidates: readonly string[], state: State): Promise<void> {
    const { host } = this.#options
    let problem = 'no admitted edge is alive'
    for (const peer of candidates) {
      try {
        await (peer === host.peers.self ? this.#pull(domain) : this.#ask(peer, { domain }))
        state.problem = undefined
        return
      } catch (error) {
        if (!isFault(error)) throw error
        problem = error.message
      }
    }
    if (problem !== state.problem)
      host.log.warn({ domain, what: problem }, 'a transfer from a primary failed')
    state.problem = problem
    state.dueAt = Math.min(state.dueAt, host.clock.now() + 1000 * refreshS.min)
  }

  #pull(domain: string): Promise<void> {
    return this.#queued.getOrInsertComputed(domain, () =>
      this.#mutex(domain, () => {
        this.#queued.delete(domain)
        return this.#transfer(domain)
      }),
    )
  }

  async #transfer(domain: string): Promise<void> {
    const { logs, built, secrets, permits, sockets, change } = this.#options
    const id = built.get(domain)?.log.id
    const log = id && logs.get(id)
    const primary = log?.settings.primary
    const key = primary ? secrets.tsigKeys(log).get(primary.key) : undefined
    if (!primary || key === undefined) throw new Fault('access/denied', `an edge lacks the key for ${domain}`)
    if (!permits(primary.address))
      throw new Fault('access/denied', `${primary.address} is not public, and not in origin.privateNetworks`)
    const { apex } = log
    const known = await runInSlices(recordsOf(log))
    const records = await sockets.requestTransfer(primary, { apex, key, known }).catch(error => {
      if (!isFault(error) || error.code === 'net/unreachable') throw error
      return sockets.requestTransfer(primary, { apex, key })
    })
    if (records === known) return
    const sets = await runInSlices(setsInSteps(records, apex))
    await change(log, key, `transfer from ${primary.address}`, async draft => {
      if (draft.log.settings.primary?.address === primary.address) await runInSlices(draft.transfer(sets))
    })
  }
}

function* recordsOf({ names, apex }: ChangeLog): Work<ResourceRecord[]> {
  const records: ResourceRecord[] = []
  for (const sets of names.all.values()) {
    for (const set of sets) for (const record of recordsOfSet(set, apex)) records.push(record)
    yield
  }
  return records
}

function refreshMsOf(log: ChangeLog): number {
  const soa = dataOfEntry('SOA', log.entriesOf('@', 'SOA')[0]!)
  return 1000 * Math.min(refreshS.max, Math.max(refreshS.min, soa.kind === 'authority' ? soa.refreshS : 0))
}
