// The keys of a log, and what each may change.

import { matchesParts } from '../../base/text/wildcard.ts'
import { type Change, type Grant, settingNames, type Write } from './change.ts'
import { hostTypes, isOverrideSet, overrideOf } from './overrides.ts'
import { setKey } from './record-sets.ts'

export type Authored = Pick<Change, 'by' | 'id' | 'writes'> & Partial<Change>

export const isAboutKeys = ({ by, grant, revoke }: Change): boolean =>
  by === 'owner' && Boolean(grant ?? revoke)

const certified = { name: 'of a program', names: ['*'], types: ['*'] }

export class KeyRights {
  /** Changes that grant or revoke a key. */
  readonly changes: readonly Change[]
  readonly #grants = new Map<string, Grant>()
  readonly #kept = new Map<string, ReadonlySet<string>>()

  constructor(changes: readonly Change[]) {
    this.changes = changes.filter(isAboutKeys)
    for (const { grant, revoke } of this.changes) {
      if (grant !== undefined && !this.#grants.has(grant.id)) this.#grants.set(grant.id, grant)
      if (revoke !== undefined)
        this.#kept.set(revoke.id, new Set(revoke.kept).union(this.#kept.get(revoke.id) ?? new Set()))
    }
  }

  keys(): Grant[] {
    return [...this.#grants.values()].filter(({ id }) => !this.#kept.has(id))
  }

  refusalOf(change: Authored): string | undefined {
    if (change.by === 'owner') return undefined
    const grant = change.certificate === undefined ? this.#grants.get(change.by) : certified
    if (grant === undefined) return 'the key is not a key of this domain'
    const { name, names, types } = grant
    if (this.#kept.get(change.by)?.has(change.id) === false) return `the key ${name} is revoked`
    const isSetting = settingNames.some(setting => change[setting] !== undefined)
    if (isSetting || change.grant || change.revoke || change.isComplete)
      return `the key ${name} may change records only`
    const isIn = (patterns: readonly string[], text: string): boolean =>
      patterns.some(pattern => matchesParts(pattern.split('*'), text))
    for (const write of change.writes) {
      const isAllowed = (type: string): boolean => isIn(names, write.name) && isIn(types, type)
      if (isAllowed(write.type)) continue
      const { type, before = [], after } = write
      if (!isOverrideSet({ type, entries: [...before, ...after] }))
        return `the key ${name} may not change ${setKey(write)}`
      if (!mayOverride(write, isAllowed))
        return `the key ${name} may not change the generated records of ${write.name}`
    }
    return undefined
  }
}

/** A key for addresses can displace an implied site anyway, but must not take records from a SITE record's host. */
function mayOverride({ before = [], after }: Write, isAllowed: (type: string) => boolean): boolean {
  const ownTypes = [...before, ...after]
    .map(entry => overrideOf(entry)!.type)
    .filter(type => !hostTypes.includes(type))
  if (!ownTypes.every(isAllowed)) return false
  const removesFromHost = after
    .map(entry => overrideOf(entry)!)
    .some(({ kind, type }) => kind === 'removed' && hostTypes.includes(type))
  return isAllowed('SITE') || (isAllowed('A') && !removesFromHost)
}
