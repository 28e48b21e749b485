// The encrypted backups of all partnerships, in both directions (docs/design/backups.md).

import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../../../base/concurrency/single-flight.ts'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import type { Routes } from '../../../../edge/dependencies.ts'
import { type CallerCheck, serve } from '../../../../edge/serve-route.ts'
import type { StateSource } from '../../../../services/backups/state-changes.ts'
import { type BackupLabel, type Offer, type Partner, partnerApi } from '../../../../services/partners/api.ts'
import {
  formerHoldersItem,
  holdersItem,
  recoveryKeyOf,
} from '../../../../services/partners/backups/recovery-key.ts'
import type { Hosted, Owned } from '../../../../services/partners/partnerships.ts'
import type { BackUp } from '../../../../services/partners/standby.ts'
import type { StoredBackups } from '../io/stored-backups.ts'
import { callersBy, writers } from '../routes-for-owners.ts'
import { BackupSchedule, type ScheduleOptions, summaryOf } from './backup-schedule.ts'
import { KeyReplacement } from './key-replacement.ts'
import { StateSender } from './state-sender.ts'

export interface BackupParts {
  readonly storedFor: (id: string) => StoredBackups
  readonly backUp: BackUp
  readonly state: StateSource
  /** Set after a restore: the date of the restored data, by partnership. */
  readonly restoredFrom?: Readonly<Record<string, number>> | undefined
  /** Must not derive it from a secret of the network, because older backups contain those. */
  readonly newSeed: () => string
}

interface BackupsOptions extends BackupParts, ScheduleOptions {
  readonly isInCharge: () => boolean
  /** Returns the size of the zones and sites of an owner. */
  readonly bytesOfCopies: (hosted: Hosted) => number
  readonly offerOf: (id: string) => Offer | undefined
}

export class Backups {
  readonly #options: BackupsOptions
  readonly #schedules = new Map<string, BackupSchedule>()
  /** By seed and edge of the host. */
  readonly #senders = new Map<string, StateSender>()
  readonly #replacement: KeyReplacement
  readonly #rounds = createSingleFlight<void>()
  readonly #inTurn = createKeyedMutex()
  /** Ended partnerships whose backups are deleted. */
  readonly #removed = new Set<string>()

  constructor(options: BackupsOptions) {
    this.#options = options
    this.#replacement = new KeyReplacement(options)
    options.partnerships.every(2000, 'keeping the backups of partners', async () => {
      for (const owned of options.isInCharge() ? this.#active() : []) {
        void this.#storeFormerHolders(owned).catch(withoutFault)
        this.#startRound(owned)
        for (const sender of this.#sendersOf(owned)) void sender.round()
      }
      await this.#removeEnded()
    })
  }

  /** Returns what a host last said of this team's backups. */
  stateAt({ id, role }: Partner): Partner['backup'] {
    const owned = this.#active().find(one => role === 'owner' && one.id === id)
    const backup = owned && this.#scheduleOf(owned).describe(owned)
    if (owned === undefined || backup === undefined) return undefined
    const senders = this.#sendersOf(owned)
    const dates = senders.flatMap(sender => sender.stateAt ?? [])
    const failure = senders.find(sender => sender.failure)?.failure
    return {
      ...backup,
      ...(dates.length > 0 && { stateAt: Math.max(...dates) }),
      problem: backup.problem ?? (failure && `${owned.name} lacks the latest changes: ${failure}`),
    }
  }

  /** Whether a host gets no changes although it may be reachable, or has none for the present key yet. */
  isStalled(owned: Owned): boolean {
    return (
      this.#replacement.problems(owned).length > 0 ||
      this.#sendersOf(owned).some(sender => sender.failure) ||
      this.#scheduleOf(owned).isBehindHost(owned)
    )
  }

  get isAnyStalled(): boolean {
    return this.#active().some(owned => this.isStalled(owned))
  }

  exposureOf({ id, role }: Partner): string[] {
    const owned = this.#active().find(one => role === 'owner' && one.id === id)
    return owned ? this.#replacement.problems(owned) : []
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#active().map(owned => this.#scheduleOf(owned).refresh(owned)))
  }

  async withBackup(partner: Partner): Promise<Partner> {
    const stored = partner.role === 'host' ? await this.#options.storedFor(partner.id).list() : []
    const backup = stored.length > 0 ? summaryOf(stored) : this.stateAt(partner)
    const owned = this.#active().find(({ id }) => partner.role === 'owner' && id === partner.id)
    const listings = owned ? [...this.#scheduleOf(owned).listings.values()] : []
    const state = stored.length > 0 ? await this.#options.storedFor(partner.id).state() : listings[0]?.state
    const bytes = (backup?.bytes ?? 0) + (state?.bytes ?? 0)
    return {
      ...partner,
      backup,
      used: partner.used && { ...partner.used, diskBytes: partner.used.diskBytes + bytes },
      problems: [...partner.problems, ...this.exposureOf(partner)],
    }
  }

  routes(administrators: CallerCheck<'member', string>): Routes {
    const { partnerships, storedFor, bytesOfCopies, offerOf } = this.#options
    const owners = callersBy(partnerships, 'ownerKey')
    const current = writers(partnerships)
    const inTurn = <T>({ id }: Hosted, use: (stored: StoredBackups) => Promise<T>): Promise<T> =>
      this.#inTurn(id, async () => {
        if (partnerships.hostedById(id)?.endedBy)
          throw new Fault('access/denied', 'the partnership has ended')
        return await use(storedFor(id))
      })
    const roomBeside = (hosted: Hosted, kept: BackupLabel | undefined): number =>
      Math.max(0, hosted.quota.diskBytes - bytesOfCopies(hosted) - (kept?.bytes ?? 0))
    return {
      ...serve(partnerApi.recoveryKey, administrators, async ({ caller, body }) => {
        const find = () => partnerships.find(body.partner, partnerships.owned())
        if (body.replace) await this.#replaceKey(find(), body.discard)
        const owned = find()
        const { id, name, seed } = owned
        if (owned.endedBy === undefined) {
          const item = holdersItem(seed)
          await partnerships.setList(id, item, [...new Set(partnerships.list(id, item)).add(caller)])
          await this.#storeFormerHolders(owned)
          this.#startRound(owned)
        }
        return { partner: name, recoveryKey: recoveryKeyOf(seed) }
      }),
      ...serve(partnerApi.backups, owners, async ({ caller }) => ({
        backups: await inTurn(caller, stored => stored.list()),
        state: await inTurn(caller, stored => stored.state()),
        sendsState: offerOf(caller.id)?.sendsState,
      })),
      ...serve(partnerApi.readBackup, owners, async ({ caller, body: { label, offset } }) => ({
        part: await inTurn(caller, stored => stored.read(label, offset)),
      })),
      ...serve(partnerApi.writeBackup, current, async ({ caller, body: { label, offset, part } }) => {
        await inTurn(caller, async stored =>
          stored.write(label, offset, Buffer.from(part, 'base64'), roomBeside(caller, await stored.state())),
        )
        return {}
      }),
      ...serve(partnerApi.readState, owners, async ({ caller, body: { offset } }) => ({
        part: await inTurn(caller, stored => stored.readState(offset)),
      })),
      ...serve(partnerApi.writeState, current, async ({ caller, body: { label, offset, part, appends } }) => {
        const sent = { label, offset, part: Buffer.from(part, 'base64') }
        await inTurn(caller, async stored =>
          stored.writeState(sent, appends, roomBeside(caller, (await stored.list())[0])),
        )
        return {}
      }),
    }
  }

  async #replaceKey(owned: Owned, discardsNewer = false): Promise<void> {
    // The host keeps the highest numbers, and only the old key verifies the present ones.
    await this.#scheduleOf(owned).refresh(owned)
    if (!discardsNewer && this.#scheduleOf(owned).isBehindHost(owned))
      throw new Fault('input/declined', `${owned.name} has newer backups than this network was restored from`)
    await this.#replacement.begin(owned.id, this.#options.newSeed())
    await this.#scheduleOf(owned).storeNumber(owned)
  }

  #storeFormerHolders(owned: Owned): Promise<void> {
    return this.#options.partnerships.setList(
      owned.id,
      formerHoldersItem,
      this.#replacement.formerHolders(owned),
    )
  }

  #startRound(owned: Owned): void {
    const { host } = this.#options
    const onError = (err: unknown) => host.log.error({ err }, 'a backup at a partner failed because of a bug')
    void this.#rounds.join(owned.id, () => this.#round(owned).catch(onError))
  }

  async #round(owned: Owned): Promise<void> {
    const schedule = this.#scheduleOf(owned)
    await schedule.round(owned)
    if (schedule.describe(owned)?.count) await this.#replacement.finish(owned).catch(withoutFault)
  }

  async #removeEnded(): Promise<void> {
    const { partnerships, storedFor } = this.#options
    for (const { id, endedBy } of partnerships.hosted()) {
      if (endedBy === undefined || this.#removed.has(id)) continue
      await this.#inTurn(id, () => storedFor(id).remove())
      this.#removed.add(id)
    }
  }

  #active(): Owned[] {
    return this.#options.partnerships.owned().filter(({ endedBy }) => endedBy === undefined)
  }

  /** There are none until somebody has the recovery key. */
  #sendersOf(owned: Owned): StateSender[] {
    const { id, seed, edges } = owned
    const { partnerships, isReady } = this.#options
    if (!partnerships.sent(id, holdersItem(seed))) return []
    const schedule = this.#scheduleOf(owned)
    const maySend = (): boolean =>
      isReady() &&
      this.#active().some(one => one.seed === seed) &&
      this.#replacement.formerHolders(owned).length === 0 &&
      schedule.mayReplace(owned)
    return edges.map(edge => {
      const name = `${seed} ${JSON.stringify(edge)}`
      const listing = () => schedule.listings.get(edge.peerKey)
      if (!this.#senders.has(name))
        this.#senders.set(name, new StateSender({ ...this.#options, seed, edge, listing, maySend }))
      return this.#senders.get(name)!
    })
  }

  /** The backups of a replaced key do not count for the new one. */
  #scheduleOf({ seed }: Owned): BackupSchedule {
    if (!this.#schedules.has(seed)) this.#schedules.set(seed, new BackupSchedule(this.#options))
    return this.#schedules.get(seed)!
  }
}
