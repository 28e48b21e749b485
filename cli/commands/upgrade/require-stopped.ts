// Finds an edge that runs in another container. The lock of its folder names a process that this one cannot see.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Fault } from '../../../base/fault.ts'

const sqliteBusy = 5

/** Fault state/locked. A running edge holds exclusive locks on its databases. */
export function requireStopped(data: string): void {
  const file = join(data, 'values.sqlite')
  if (!existsSync(file)) return
  try {
    using database = new DatabaseSync(file)
    database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; ROLLBACK')
  } catch (error) {
    if ((error as { errcode?: number }).errcode !== sqliteBusy) return
    throw new Fault('state/locked', `an edge is running in ${data}`, {
      meaning: 'Nothing was changed.',
      hint: 'Stop that edge or its container first.',
    })
  }
}
