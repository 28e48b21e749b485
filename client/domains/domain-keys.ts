// The keys of `inxt key dns add`: who made them, and the edits that end or keep one.

import { Fault } from '../../base/fault.ts'
import { type ClaimedDomain, hasValidMaker } from '../../registry-contract/names/domain-rights.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Grant } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Draft } from '../../resolver/changes/draft.ts'

export interface DnsKey extends Pick<Grant, 'name' | 'names' | 'types'> {
  readonly domain: string
  /** Account that created or last adopted the key. */
  readonly maker: string
  readonly madeAt: number
  /** False while none of the key's makers may change the domain. */
  readonly isValid: boolean
  readonly isKnownToEdges: boolean
  /** Addresses of servers whose zone transfers use the key. */
  readonly servers: readonly string[]
}

/** Returns the keys that are not revoked. */
export function dnsKeysOf(log: ChangeLog, team: Team, domain: ClaimedDomain, now: number): DnsKey[] {
  return log.keys.map(({ id, name, names, types, boxes }) => {
    const makers = log.makersOf(id, signerOfText)
    return {
      domain: log.id.domain,
      name,
      names,
      types,
      maker: makers.at(-1)!,
      madeAt: log.changes.find(({ grant }) => grant?.id === id)!.at,
      isValid: hasValidMaker(team, makers, domain, now),
      isKnownToEdges: boxes.length > 0,
      servers: serversWith(log, id),
    }
  })
}

/** Returns the addresses of the primary and the secondaries that use a key. */
export function serversWith({ settings }: ChangeLog, keyId: string): string[] {
  const { primary, secondaries = [] } = settings
  return [primary, ...secondaries].flatMap(server => (server?.key === keyId ? server.address : []))
}

/** Fault input/invalid. */
export function keyNamed({ keys, id }: ChangeLog, name: string): Grant {
  const grant = keys.find(key => key.name === name)
  if (grant !== undefined) return grant
  throw new Fault('input/invalid', `${id.domain} has no key ${name}`, {
    hint: `\`inxt key dns list ${id.domain}\` lists the keys.`,
  })
}

/** Revokes a key, but keeps the changes it has made. Fault input/invalid. */
export function revokeKey({ log, extras }: Draft, name: string): void {
  const { id } = keyNamed(log, name)
  extras.revoke = { id, kept: log.changes.flatMap(change => (change.by === id ? change.id : [])) }
}

/** Makes `account`, which signs the change, a maker of the key too. Fault input/invalid. */
export function adoptKey({ log, extras }: Draft, name: string, account: string): void {
  const grant = keyNamed(log, name)
  if (!log.makersOf(grant.id, signerOfText).includes(account)) extras.grant = grant
}
