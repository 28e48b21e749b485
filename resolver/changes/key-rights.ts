// The keys of a log, and what each may change.

import { matchesParts } from '../../base/text/wildcard.ts'
import { type Change, type Grant, settingNames, type Write } from './change.ts'
import { isOverrideSet, overrideOf } from './overrides.ts'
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
      const overridden = overriddenTypes(write)
      if (overridden === undefined) return `the key ${name} may not change ${setKey(write)}`
      // A key that may give a host an address can already displace its site.
      const mayOverride = isAllowed('SITE') || isAllowed('A')
      if (!mayOverride || !overridden.filter(type => ['NS', 'DS', 'SOA'].includes(type)).every(isAllowed))
        return `the key ${name} may not change the generated records of ${write.name}`
    }
    return undefined
  }
}

/** Returns undefined for a write of records. */
function overriddenTypes({ type, before = [], after }: Write): string[] | undefined {
  const entries = [...before, ...after]
  return isOverrideSet({ type, entries }) ? entries.map(entry => overrideOf(entry)!.type) : undefined
}
