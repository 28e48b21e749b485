// The encrypted backups of all partnerships, in both directions (docs/decisions/0117).

import { type Partner, partnerApi } from '../../../base/api/partners.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault } from '../../../base/fault.ts'
import { listed } from '../../../base/text/counted.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { type CallerCheck, serve } from '../../../edge/serve-route.ts'
import { nameOf } from '../../../registry-contract/names/rights.ts'
import type { StoredBackups } from '../io/stored-backups.ts'
import type { Hosted, Owned } from '../partnerships.ts'
import { callersBy } from '../routes-for-owners.ts'
import { type BackUp, BackupSchedule, type ScheduleOptions, summaryOf } from './backup-schedule.ts'
import { keyShownItem, recoveryKeyOf } from './recovery-key.ts'

export interface BackupParts {
  readonly storedFor: (id: string) => StoredBackups
  readonly backUp: BackUp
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
  readonly #rounds = createSingleFlight<void>()
  readonly #inTurn = createKeyedMutex()
  /** Ended partnerships whose backups are deleted. */
  readonly #removed = new Set<string>()

  constructor(options: BackupsOptions) {
    this.#options = options
    options.partnerships.every(2000, 'keeping the backups of partners', async () => {
      if (options.isInCharge()) for (const owned of this.#active()) this.#startRound(owned)
      await this.#removeEnded()
    })
  }

  /** Returns what a host last said of this team's backups. */
  stateAt({ id, role }: Partner): Partner['backup'] {
    const owned = this.#active().find(one => role === 'owner' && one.id === id)
    return owned && this.#scheduleOf(id).describe(owned)
  }

  /** Names those who have the key without a right to it. The removal of an edge has its own warning. */
  exposureOf({ id, name, role, state }: Partner): string[] {
    const { host, partnerships } = this.#options
    const { people } = host.team()
    const former = partnerships.list(id, keyShownItem).filter(account => {
      const member = people.member(account)
      return member?.isEdge === false && (member.isRemoved || member.role !== 'administrator')
    })
    if (role === 'host' || state === 'ended' || former.length === 0) return []
    const names = listed(former.map(account => nameOf(people, account)))
    return [
      `${names} got the recovery key with a role or device that has ended, and can still read the backups ` +
        `at ${name}: run \`inxt partner remove ${id}\`, and ask for a new invitation`,
    ]
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#active().map(owned => this.#scheduleOf(owned.id).refresh(owned)))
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
        const owned = partnerships.find(body.partner, partnerships.owned())
        const { id, name, seed } = owned
        if (owned.endedBy === undefined) {
          await partnerships.setList(id, keyShownItem, [
            ...new Set(partnerships.list(id, keyShownItem)).add(caller),
          ])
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

  #startRound(owned: Owned): void {
    const { host } = this.#options
    const onError = (err: unknown) => host.log.error({ err }, 'a backup at a partner failed because of a bug')
    void this.#rounds.join(owned.id, () => this.#scheduleOf(owned.id).round(owned).catch(onError))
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

  #scheduleOf(id: string): BackupSchedule {
    if (!this.#schedules.has(id)) this.#schedules.set(id, new BackupSchedule(this.#options))
    return this.#schedules.get(id)!
  }
}
