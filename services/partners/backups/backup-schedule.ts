// Asks one host for the backups that it has, and makes another when the newest is a day old.

import { type BackupLabel, type Partner, type PartnerEdge, partnerApi } from '../../../base/api/partners.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import type { BaseHost } from '../../host.ts'
import { PartnerKey } from '../partner-key.ts'
import { callPartner, type PartnerWire } from '../partner-wire.ts'
import type { Owned } from '../partnerships.ts'
import { genuineLabels, newestFirst } from './backup-label.ts'

/** Makes a backup, and stores it at the host of a partnership. Returns why that has failed. */
export type BackUp = (id: string, signal: AbortSignal) => Promise<string | undefined>

interface ScheduleOptions {
  readonly host: Pick<BaseHost, 'clock' | 'date' | 'stack'>
  readonly wire: PartnerWire
  readonly backUp: BackUp
}

const hourMs = 3_600_000
const periodMs = 24 * hourMs
const graceMs = 2 * hourMs
const askEveryMs = 60_000
const pauseMs = { min: 60_000, max: 6 * hourMs }

export class BackupSchedule {
  readonly #options: ScheduleOptions
  readonly #stopped = new AbortController()
  /** Backups of each edge that answered, the newest first. */
  #stored: BackupLabel[][] = []
  #isUnsupported = false
  readonly #questions = { asked: 0, answered: 0 }
  #askAt = 0
  #retryAt = 0
  #pauseMs = pauseMs.min
  #isRunning = false
  #failure: string | undefined

  constructor(options: ScheduleOptions) {
    this.#options = options
    options.host.stack.defer(() => this.#stopped.abort())
  }

  async refresh({ seed, edges }: Owned): Promise<void> {
    const { host, wire } = this.#options
    const key = new PartnerKey(seed)
    this.#askAt = host.clock.now() + askEveryMs
    const ask = (edge: PartnerEdge) =>
      callPartner(wire, edge, partnerApi.backups, { key }).then(
        ({ backups }) => genuineLabels(key, backups),
        error => (isFault(error, 'edge/failed') ? 'unsupported' : withoutFault(error)),
      )
    const question = ++this.#questions.asked
    const answers = await Promise.all(edges.map(ask))
    if (question < this.#questions.answered) return
    this.#questions.answered = question
    this.#stored = answers.filter(answer => Array.isArray(answer))
    this.#isUnsupported = answers.every(answer => answer === 'unsupported')
    if (this.#stored.length === 0 || this.#isOlderThan(periodMs)) return
    this.#failure = undefined
    this.#pauseMs = pauseMs.min
  }

  /** Calls must not overlap. */
  async round(owned: Owned, mayBackUp: () => boolean): Promise<void> {
    const { host, backUp } = this.#options
    if (this.#askAt <= host.clock.now()) await this.refresh(owned)
    if (!this.#isOlderThan(periodMs) || this.#retryAt > host.clock.now() || !mayBackUp()) return
    this.#isRunning = true
    const failure = await backUp(owned.id, this.#stopped.signal)
    this.#retryAt = host.clock.now() + this.#pauseMs
    this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMs.max)
    await this.refresh(owned)
    this.#failure = this.#isOlderThan(periodMs) ? (failure ?? 'the partner has not kept it') : undefined
    this.#isRunning = false
  }

  /** Returns undefined if the host does not answer, which is a problem of its own. */
  describe({ name }: Owned, isKeyShown: boolean): Partner['backup'] {
    if (this.#isUnsupported)
      return {
        ...summaryOf([]),
        problem: `${name} lists no backups, for which its edges need a release after 0.6.0`,
      }
    const [newest] = this.#stored.flat().sort(newestFirst)
    const labels = this.#stored.find(([first]) => first === newest)
    return labels && { ...summaryOf(labels), problem: this.#problem(name, isKeyShown) }
  }

  #problem(name: string, isKeyShown: boolean): string | undefined {
    if (!isKeyShown)
      return `${name} gets no daily backup until you have the recovery key: run \`inxt partner key ${name}\``
    if (this.#failure !== undefined) return `the backup at ${name} failed: ${this.#failure}`
    const isLate = this.#isOlderThan(periodMs + graceMs) && !this.#isRunning
    return isLate ? `${name} has no backup of the last day` : undefined
  }

  /** A date in the future comes from a wrong clock, and must not stop the backups. */
  #isOlderThan(ageMs: number): boolean {
    const date = this.#options.host.date()
    return this.#stored.some(([newest]) => Math.abs(date - (newest?.createdAt ?? 0)) > ageMs)
  }
}

export function summaryOf(labels: readonly BackupLabel[]): NonNullable<Partner['backup']> {
  const bytes = labels.reduce((sum, label) => sum + label.bytes, 0)
  return { count: labels.length, bytes, createdAt: labels[0]?.createdAt }
}
