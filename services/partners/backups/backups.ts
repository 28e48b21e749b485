// The encrypted backups of all partnerships, in both directions (docs/decisions/0117).

import { type Partner, partnerApi } from '../../../base/api/partners.ts'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { type CallerCheck, serve } from '../../../edge/serve-route.ts'
import type { BaseHost } from '../../host.ts'
import type { PartnerWire } from '../partner-wire.ts'
import type { Hosted, Owned, Partnerships } from '../partnerships.ts'
import { callersBy } from '../routes-for-owners.ts'
import { type BackUp, BackupSchedule, summaryOf } from './backup-schedule.ts'
import type { StoredBackups } from '../io/stored-backups.ts'
import { keyShownItem, recoveryKeyOf } from './recovery-key.ts'

export interface BackupParts {
  readonly storedFor: (id: string) => StoredBackups
  readonly backUp: BackUp
}

interface BackupsOptions extends BackupParts {
  readonly host: BaseHost
  readonly wire: PartnerWire
  readonly partnerships: Partnerships
  readonly isInCharge: () => boolean
  readonly isReady: () => boolean
  /** Returns the state of the zones and sites. */
  readonly describe: (partnership: Hosted | Owned) => Partner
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
    return owned && this.#scheduleOf(id).describe(owned, this.#isKeyShown(id))
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#active().map(owned => this.#scheduleOf(owned.id).refresh(owned)))
  }

  async withBackup(partner: Partner): Promise<Partner> {
    const stored = partner.role === 'host' ? await this.#options.storedFor(partner.id).list() : []
    const backup = stored.length > 0 ? summaryOf(stored) : this.stateAt(partner)
    const used = partner.used && { ...partner.used, diskBytes: partner.used.diskBytes + (backup?.bytes ?? 0) }
    return { ...partner, backup, used }
  }

  routes(administrators: CallerCheck<'member', void>): Routes {
    const { partnerships, storedFor, describe } = this.#options
    const owners = callersBy(partnerships, 'ownerKey')
    const inTurn = <T>({ id }: Hosted, use: (stored: StoredBackups) => Promise<T>): Promise<T> =>
      this.#inTurn(id, async () => {
        if (partnerships.hostedById(id)?.endedBy)
          throw new Fault('access/denied', 'the partnership has ended')
        return await use(storedFor(id))
      })
    return {
      ...serve(partnerApi.recoveryKey, administrators, async ({ body }) => {
        const owned = partnerships.find(body.partner, partnerships.owned())
        const { id, name, seed } = owned
        if (owned.endedBy === undefined && !this.#isKeyShown(id)) {
          await partnerships.put({ type: 'sent', id, item: keyShownItem, content: '' })
          this.#startRound(owned)
        }
        return { partner: name, recoveryKey: recoveryKeyOf(seed) }
      }),
      ...serve(partnerApi.backups, owners, async ({ caller }) => ({
        backups: await inTurn(caller, stored => stored.list()),
      })),
      ...serve(partnerApi.readBackup, owners, async ({ caller, body: { label, offset } }) => ({
        part: await inTurn(caller, stored => stored.read(label, offset)),
      })),
      ...serve(partnerApi.writeBackup, owners, async ({ caller, body: { label, offset, part } }) => {
        const roomBytes = Math.max(0, caller.quota.diskBytes - (describe(caller).used?.diskBytes ?? 0))
        await inTurn(caller, stored => stored.write(label, offset, Buffer.from(part, 'base64'), roomBytes))
        return {}
      }),
    }
  }

  #startRound(owned: Owned): void {
    const { host, isReady, describe } = this.#options
    const mayBackUp = (): boolean => {
      if (!this.#isKeyShown(owned.id) || !isReady()) return false
      // A network that was restored from an older archive must not displace the newer backups.
      const { state, copies } = describe(owned)
      return state !== 'unreachable' && copies.every(copy => copy.state !== 'newer')
    }
    const onError = (err: unknown) => host.log.error({ err }, 'a backup at a partner failed because of a bug')
    void this.#rounds.join(owned.id, () => this.#scheduleOf(owned.id).round(owned, mayBackUp).catch(onError))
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

  #isKeyShown(id: string): boolean {
    return this.#options.partnerships.sent(id, keyShownItem) !== undefined
  }

  #scheduleOf(id: string): BackupSchedule {
    if (!this.#schedules.has(id)) this.#schedules.set(id, new BackupSchedule(this.#options))
    return this.#schedules.get(id)!
  }
}
