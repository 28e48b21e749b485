// Tells other edges the verdicts of this one. A report lists all of them, and is sent only when it has changed or an
// edge lacks it, so an idle network sends nothing.

import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import { type Infer, knownWord, wholeNumber } from '../../base/schema.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { type Ask, openJsonRequests } from '../../overlay/io/json-requests.ts'
import { UnknownServiceFault } from '../../overlay/io/peer-channel.ts'
import type { BaseHost } from '../host.ts'
import { healthStates } from './api/health.ts'
import { reasonLengthMax } from './prober.ts'
import type { Verdict } from './target.ts'

export const idLength = 16
const reportedMax = 25_000
/** Further verdicts lose their reasons. */
const reasonsMax = 500

const report = v.pipe(
  v.array(
    v.object({
      state: knownWord(healthStates, 'not-checked'),
      reason: v.pipe(v.string(), v.maxLength(reasonLengthMax)),
      isServing: v.boolean(),
      /** The ids of the targets with this verdict, one after the other. */
      ids: v.string(),
    }),
  ),
  v.maxLength(2 * reasonsMax),
)
const request = v.object({ run: wholeNumber, version: wholeNumber, report, wantsReport: v.boolean() })
const response = v.object({})

interface Other {
  /** Version of this edge's report that the other one has. */
  told: number
  isTelling: boolean
  retryAt: number
  heard?: { readonly run: number; readonly version: number; readonly verdicts: Map<string, Verdict> }
}

const retryMs = 3000
const tellingMax = 32

export class VerdictExchange {
  readonly #host: BaseHost
  readonly #onChange: () => void
  readonly #ask: Ask<typeof request, typeof response>
  readonly #others = new Map<string, Other>()
  /** Tells the reports of this process from those of an earlier one. */
  readonly #run: number
  #report: Infer<typeof report> = []
  #version = 1
  #telling = 0

  constructor(host: BaseHost, onChange: () => void) {
    this.#host = host
    this.#onChange = onChange
    this.#run = Math.floor(host.date())
    this.#ask = openJsonRequests(host.peers.channel, host.log, {
      name: 'health',
      request,
      response,
      bytesMax: 1024 * 1024,
      timeoutMs: 5000,
      answer: (message, from) => {
        this.#hear(message, from)
        return {}
      },
    })
  }

  verdictAt(peer: string, id: string): Verdict | undefined {
    return this.#others.get(peer)?.heard?.verdicts.get(id)
  }

  setVerdicts(verdicts: readonly (readonly [id: string, verdict: Verdict])[]): void {
    const groups = new Map<string, v.InferOutput<typeof report>[number]>()
    for (const [id, { state, reason: full, isServing = false }] of verdicts.slice(0, reportedMax)) {
      const reason = groups.size < reasonsMax ? full : ''
      const key = `${state} ${isServing} ${reason}`
      groups.getOrInsert(key, { state, reason, isServing, ids: '' }).ids += id
    }
    const next = [...groups.values()]
    if (JSON.stringify(next) === JSON.stringify(this.#report)) return
    this.#report = next
    this.#version++
  }

  /** An edge without targets needs no reports, and so starts no conversation. */
  share(hasTargets: boolean): void {
    const { peers, clock, log } = this.#host
    const members = new Set(peers.members().map(({ peer }) => peer))
    for (const peer of this.#others.keys()) if (!members.has(peer)) this.#others.delete(peer)
    if (!hasTargets && this.#version === 1) return
    for (const peer of members) {
      if (peer === peers.self || this.#telling >= tellingMax) continue
      const other = this.#otherAt(peer)
      if (other.told !== this.#version && !other.isTelling && clock.now() >= other.retryAt)
        this.#tell(peer, other).catch(err => log.error({ err }, 'reporting health failed because of a bug'))
    }
  }

  #otherAt(peer: string): Other {
    return this.#others.getOrInsert(peer, { told: 0, isTelling: false, retryAt: 0 })
  }

  async #tell(peer: string, other: Other): Promise<void> {
    const version = this.#version
    const heard = other.heard
    const wantsReport = other.heard === undefined
    other.isTelling = true
    other.told = version
    this.#telling++
    try {
      await this.#ask(peer, { run: this.#run, version, report: this.#report, wantsReport })
    } catch (error) {
      other.told = 0
      if (other.heard !== heard) return
      if (error instanceof UnknownServiceFault && heard !== undefined) {
        // The edge is starting, so its verdicts are those of its last run.
        delete other.heard
        this.#onChange()
      }
      other.retryAt = this.#host.clock.now() + retryMs
      if (!isFault(error)) throw error
    } finally {
      other.isTelling = false
      this.#telling--
    }
  }

  #hear({ run, version, report, wantsReport }: Infer<typeof request>, from: string): void {
    const other = this.#otherAt(from)
    if (wantsReport) other.told = 0
    other.retryAt = 0
    if (other.heard?.run === run && other.heard.version >= version) return
    const verdicts = new Map<string, Verdict>()
    for (const { ids, reason, ...rest } of report) {
      const verdict = { ...rest, reason: printableText(reason) }
      for (let at = 0; at < ids.length && verdicts.size < reportedMax; at += idLength)
        verdicts.set(ids.slice(at, at + idLength), verdict)
    }
    other.heard = { run, version, verdicts }
    this.#onChange()
  }
}
