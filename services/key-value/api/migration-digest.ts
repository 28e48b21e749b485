// Identifies a migration by its name and its SQL. SQLite's sandbox loads this file, and sees only this folder of base/.

import { hash } from 'node:crypto'

/** Most digests of one restore point. */
export const digestsMax = 50

/** Ignores line endings, which differ between checkouts. */
export function digestOf({ name, sql }: { readonly name: string; readonly sql: string }): string {
  return hash('sha256', `${name}\0${sql.replaceAll('\r\n', '\n')}`).slice(0, 16)
}
