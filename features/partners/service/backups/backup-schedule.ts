// Asks one host for the backups that it has, and makes another when the newest is a day old.

import { backoffDelayMs } from '../../../../base/backoff.ts'
import { type Fault, isFault, withoutFault } from '../../../../base/fault.ts'
import { printableText } from '../../../../base/text/printable-text.ts'
import type { BaseHost } from '../../../../services/host.ts'
import {
  type BackupLabel,
  type Partner,
  type PartnerEdge,
  partnerApi,
} from '../../../../services/partners/api.ts'
import {
  genuineLabels,
  genuineState,
  isNewerThan,
  lastBackupItem,
  newestFirst,
} from '../../../../services/partners/backups/backup-label.ts'
import { formerHoldersItem, holdersItem } from '../../../../services/partners/backups/recovery-key.ts'
import { PartnerKey } from '../../../../services/partners/partner-key.ts'
import { callPartner, type PartnerWire } from '../../../../services/partners/partner-wire.ts'
import type { Owned, Partnerships } from '../../../../services/partners/partnerships.ts'
import type { BackUp } from '../../../../services/partners/standby.ts'

export interface ScheduleOptions {
  readonly host: BaseHost
  readonly wire: PartnerWire
  readonly partnerships: Partnerships
  readonly backUp: BackUp
  readonly isReady: () => boolean
}

/** What an edge of the host has said. */
export interface Listing {
  readonly askedAt: number
  /** The newest first. */
  readonly backups: BackupLabel[]
  readonly state: BackupLabel | undefined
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
  /** The last answer of each edge, by its key. */
  readonly listings = new Map<string, Listing>()
  /** Why an edge that answered has listed nothing. */
  #refusal: Fault | undefined
  readonly #startedAt: number
  readonly #questions = { asked: 0, answered: 0 }
  #askAt = 0
  #retryAt = 0
  #failures = 0
  #failure: string | undefined

  constructor(options: ScheduleOptions) {
    this.#options = options
    this.#startedAt = options.host.date()
    options.host.stack.defer(() => this.#stopped.abort())
  }

  async refresh({ seed, edges }: Owned): Promise<void> {
    const { host, wire } = this.#options
    const key = new PartnerKey(seed)
    this.#askAt = host.clock.now() + askEveryMs
    const askedAt = host.clock.now()
    const list = async (edge: PartnerEdge): Promise<BackupLabel[]> => {
      const answer = callPartner(wire, edge, partnerApi.backups, { key })
      const backups = await genuineLabels(key, answer)
      const { state } = await answer
      this.listings.set(edge.peerKey, { askedAt, backups, state: genuineState(key, state) })
      return backups
    }
    const ask = (edge: PartnerEdge) =>
      list(edge).catch(error => (isFault(error) ? error : Promise.reject(error)))
    const question = ++this.#questions.asked
    const answers = await Promise.all(edges.map(ask))
    if (question < this.#questions.answered) return
    this.#questions.answered = question
    this.#stored = answers.filter(answer => Array.isArray(answer))
    this.#refusal = answers.filter(answer => isFault(answer)).find(({ code }) => code !== 'net/unreachable')
    if (this.#stored.length === 0 || this.#isOlderThan(periodMs)) return
    this.#failure = undefined
    this.#failures = 0
  }

  /** Calls must not overlap. */
  async round(owned: Owned): Promise<void> {
    const { host, partnerships, backUp, isReady } = this.#options
    if (this.#askAt <= host.clock.now()) await this.refresh(owned)
    if (isReady()) await this.#compareRestore(owned).catch(withoutFault)
    if (!isReady() || !partnerships.sent(owned.id, holdersItem(owned.seed)) || !this.mayReplace(owned)) return
    await this.storeNumber(owned).catch(withoutFault)
    if (partnerships.list(owned.id, formerHoldersItem).length > 0) return
    if (!this.#isOlderThan(periodMs) || this.#retryAt > host.clock.now()) return
    const startedAt = host.date()
    const failure = await backUp(owned.id, this.#stopped.signal)
    await this.refresh(owned)
    // If the clock was set meanwhile, the backup has a wrong date, and the next round makes another.
    if (Math.abs(host.date() - startedAt) > periodMs) return
    this.#retryAt = host.clock.now() + backoffDelayMs(pauseMs.min, this.#failures, pauseMs.max)
    if (this.#stored.length > 0 && !this.#isOlderThan(periodMs)) return
    this.#failures++
    this.#failure = this.#isOlderThan(periodMs) ? (failure ?? 'the partner has not kept it') : undefined
  }

  storeNumber(owned: Owned): Promise<void> {
    const number = Math.max(this.#lastNumber(owned), this.#labels()?.[0]?.number ?? 0)
    return this.#options.partnerships.setList(owned.id, lastBackupItem, [`${number}`])
  }

  /** Returns undefined if the host does not answer, which is a problem of its own. */
  describe(owned: Owned): Partner['backup'] {
    const labels = this.#labels() ?? (this.#refusal && [])
    return labels && { ...summaryOf(labels), problem: this.#problem(owned) }
  }

  /** Returns the backups of the edge that has the newest. */
  #labels(): BackupLabel[] | undefined {
    const [newest] = this.#stored.flat().sort(newestFirst)
    return this.#stored.find(([first]) => first === newest)
  }

  #lastNumber({ id }: Owned): number {
    return Number(this.#options.partnerships.sent(id, lastBackupItem)?.content ?? 0)
  }

  /** Returns the date of the restored data, until that was compared with what the host has. */
  #restoredFrom({ id }: Owned): number | undefined {
    return this.#options.partnerships.list(id, 'restored from').map(Number)[0]
  }

  /** If the host has anything newer than a restore, backups pause until somebody makes one by hand. */
  async #compareRestore(owned: Owned): Promise<void> {
    const { partnerships } = this.#options
    if (this.#restoredFrom(owned) === undefined || this.#stored.length === 0) return
    // The original may have sent changes while this edge was a test restore.
    await this.refresh(owned)
    if (this.#stored.length === 0) return
    const number = this.#labels()?.[0]?.number ?? 0
    // The backup that ends the pause needs a higher number, even if the host loses its own meanwhile.
    await this.storeNumber(owned)
    // The pause of an earlier restore stays, because its archives are newer by their date only.
    if (this.#lacksChanges(owned)) await partnerships.setList(owned.id, 'paused at', [`${number}`])
    await partnerships.setList(owned.id, 'restored from', [])
  }

  #lacksChanges(owned: Owned): boolean {
    const date = this.#restoredFrom(owned)
    if (date !== undefined) return [...this.listings.values()].some(listing => isNewerThan(listing, date))
    const numbers = [...this.listings.values()].flatMap(({ backups }) => backups[0]?.number ?? [])
    const [pausedAt] = this.#options.partnerships.list(owned.id, 'paused at')
    return pausedAt !== undefined && numbers.length > 0 && Math.max(...numbers) <= Number(pausedAt)
  }

  isBehindHost(owned: Owned): boolean {
    if (this.#lacksChanges(owned)) return true
    // Each backup contains the number of the one before it, so a larger gap reveals older data, such as a snapshot.
    const [newest] = this.#labels() ?? []
    return (
      newest !== undefined &&
      newest.number > this.#lastNumber(owned) + 1 &&
      newest.createdAt < this.#startedAt
    )
  }

  /** Whether this network may send a state or a backup without being told to. */
  mayReplace(owned: Owned): boolean {
    return this.#restoredFrom(owned) === undefined && !this.isBehindHost(owned)
  }

  #problem(owned: Owned): string | undefined {
    const { id, name } = owned
    if (this.#refusal !== undefined)
      return `${name} lists no backups: ${printableText(this.#refusal.message)}`
    if (!this.#options.partnerships.sent(id, holdersItem(owned.seed)))
      return `${name} gets no daily backup until you have the recovery key: run \`inxt partner key ${name}\``
    if (this.#lacksChanges(owned) || (this.isBehindHost(owned) && this.#isOlderThan(periodMs)))
      return (
        `the backups have stopped, because ${name} has newer ones than this network was restored from: ` +
        `\`sudo inxt edge backup --partner ${name}\` resumes them, and replaces the newer state there. To get that ` +
        `state instead, stop this edge, move its data folder away, and run \`sudo inxt edge restore --partner ${name}\``
      )
    if (this.#failure !== undefined) return `the backup at ${name} failed: ${printableText(this.#failure)}`
    return this.#isOlderThan(periodMs + graceMs) ? `${name} has no backup of the last day` : undefined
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
