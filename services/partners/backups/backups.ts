// The encrypted backups of all partnerships, in both directions (docs/decisions/0117).

import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { type CallerCheck, serve } from '../../../edge/serve-route.ts'
import { type Partner, partnerApi } from '../api.ts'
import type { StoredBackups } from '../io/stored-backups.ts'
import type { Hosted, Owned } from '../partnerships.ts'
import { callersBy } from '../routes-for-owners.ts'
import { type BackUp, BackupSchedule, type ScheduleOptions, summaryOf } from './backup-schedule.ts'
import { KeyReplacement } from './key-replacement.ts'
import { formerHoldersItem, holdersItem, recoveryKeyOf } from './recovery-key.ts'

export interface BackupParts {
  readonly storedFor: (id: string) => StoredBackups
  readonly backUp: BackUp
  /** Must not derive it from a secret of the network, because older backups contain those. */
  readonly newSeed: () => string
}

interface BackupsOptions extends BackupParts, ScheduleOptions {
  readonly isInCharge: () => boolean
  /** Returns the size of the zones and sites of an owner. */
  readonly bytesOfCopies: (hosted: Hosted) => number
  readonly accessListOf: (id: string) => string | undefined
}

export class Backups {
  readonly #options: BackupsOptions
  readonly #schedules = new Map<string, BackupSchedule>()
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
      }
      await this.#removeEnded()
    })
  }

  /** Returns what a host last said of this team's backups. */
  stateAt({ id, role }: Partner): Partner['backup'] {
    const owned = this.#active().find(one => role === 'owner' && one.id === id)
    return owned && this.#scheduleOf(owned).describe(owned)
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
    const used = partner.used && { ...partner.used, diskBytes: partner.used.diskBytes + (backup?.bytes ?? 0) }
    return { ...partner, backup, used, problems: [...partner.problems, ...this.exposureOf(partner)] }
  }

  routes(administrators: CallerCheck<'member', string>): Routes {
    const { partnerships, storedFor, bytesOfCopies, accessListOf } = this.#options
    const owners = callersBy(partnerships, 'ownerKey')
    const inTurn = <T>({ id }: Hosted, use: (stored: StoredBackups) => Promise<T>): Promise<T> =>
      this.#inTurn(id, async () => {
        if (partnerships.hostedById(id)?.endedBy)
          throw new Fault('access/denied', 'the partnership has ended')
        return await use(storedFor(id))
      })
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
        accessList: accessListOf(caller.id),
      })),
      ...serve(partnerApi.readBackup, owners, async ({ caller, body: { label, offset } }) => ({
        part: await inTurn(caller, stored => stored.read(label, offset)),
      })),
      ...serve(partnerApi.writeBackup, owners, async ({ caller, body: { label, offset, part } }) => {
        const roomBytes = Math.max(0, caller.quota.diskBytes - bytesOfCopies(caller))
        await inTurn(caller, stored => stored.write(label, offset, Buffer.from(part, 'base64'), roomBytes))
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

  /** The backups of a replaced key do not count for the new one. */
  #scheduleOf({ seed }: Owned): BackupSchedule {
    if (!this.#schedules.has(seed)) this.#schedules.set(seed, new BackupSchedule(this.#options))
    return this.#schedules.get(seed)!
  }
}
