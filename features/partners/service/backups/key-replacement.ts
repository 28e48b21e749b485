// Finds out when an owner needs a new recovery key, and replaces the key at its host (docs/design/backups.md).

import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { listed } from '../../../../base/text/counted.ts'
import { nameOf } from '../../../../registry-contract/names/rights.ts'
import { partnerApi } from '../../../../services/partners/api.ts'
import { holdersItem } from '../../../../services/partners/backups/recovery-key.ts'
import { PartnerKey } from '../../../../services/partners/partner-key.ts'
import { askAny, callPartner } from '../../../../services/partners/partner-wire.ts'
import type { Owned } from '../../../../services/partners/partnerships.ts'
import type { ScheduleOptions } from './backup-schedule.ts'

export class KeyReplacement {
  readonly #options: ScheduleOptions
  readonly #inTurn = createKeyedMutex()

  constructor(options: ScheduleOptions) {
    this.#options = options
  }

  /** Returns the accounts that have the key without a right to it. The removal of an edge has its own warning. */
  formerHolders({ id, seed }: Owned): string[] {
    const { host, partnerships } = this.#options
    return partnerships.list(id, holdersItem(seed)).filter(account => {
      const member = host.team().people.member(account)
      return member?.isEdge === false && (member.isRemoved || member.role !== 'administrator')
    })
  }

  problems(owned: Owned): string[] {
    const { host, partnerships } = this.#options
    const names = this.formerHolders(owned).map(account => nameOf(host.team().people, account))
    if (names.length > 0)
      return [
        `${listed(names)} got the recovery key with a role or device that has ended, so the backups at ` +
          `${owned.name} are paused: run \`inxt partner key ${owned.id} --replace\`, and store the new key`,
      ]
    if (partnerships.list(owned.id, 'new key').length === 0) return []
    return [`${owned.name} accepts the old recovery key until it has a backup for the new one`]
  }

  /** The host accepts both keys afterwards, so a crash or a lost answer locks nobody out. */
  begin(id: string, seed: string): Promise<void> {
    const { partnerships, isReady } = this.#options
    return this.#inTurn(id, async () => {
      if (!isReady())
        throw new Fault(
          'net/unreachable',
          'this edge has just started, is a test restore, or has a wrong clock',
        )
      const owned = this.#present(id)
      await this.#tellHost(owned, seed, false)
      if (!partnerships.sent(id, 'first seed')) await partnerships.setList(id, 'first seed', [owned.seed])
      await partnerships.setList(id, 'new key', ['pending'])
      await partnerships.setKeys(this.#present(id), { seed })
    })
  }

  /** Revokes all other keys. The host must have a backup for this one. */
  finish({ id, seed }: Owned): Promise<void> {
    const { partnerships, isReady } = this.#options
    return this.#inTurn(id, async () => {
      const owned = this.#present(id)
      if (!isReady() || owned.seed !== seed || partnerships.list(id, 'new key').length === 0) return
      await this.#tellHost(owned, seed, true)
      await partnerships.setList(id, 'new key', [])
    })
  }

  #present(id: string): Owned {
    return this.#options.partnerships.owned().find(owned => owned.id === id)!
  }

  async #tellHost(owned: Owned, seed: string, revokesOthers: boolean): Promise<void> {
    const call = { key: new PartnerKey(owned.seed), body: { key: new PartnerKey(seed).peer, revokesOthers } }
    await askAny(owned.edges, edge => callPartner(this.#options.wire, edge, partnerApi.setKey, call)).catch(
      cause => {
        if (!isFault(cause)) throw cause
        throw new Fault(cause.code, `${owned.name} has not accepted a new key: ${cause.message}`, {
          hint: 'The key is unchanged. The partner must be reachable.',
        })
      },
    )
  }
}
