// Lists that limit a request, and whose absence means no limit.

import { Fault } from '../../base/fault.ts'

/** A list that a program has computed may be empty by accident, and must not lift the limit. Fault input/invalid. */
export function refuseEmpty(field: string, list: readonly unknown[] | undefined, ifOmitted: string): void {
  if (list?.length !== 0) return
  throw new Fault('input/invalid', `\`${field}\` is an empty list`, {
    hint: `Name at least one, or omit \`${field}\` for ${ifOmitted}.`,
  })
}

/** Commands and forms have an empty list for an option that is not given. */
export function omitEmpty<T>(list: readonly T[]): readonly T[] | undefined {
  return list.length === 0 ? undefined : list
}
