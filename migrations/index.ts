// The steps that convert a data folder, in order. README.md has their rules.

import type { Migration } from './migration.ts'

export const migrations: readonly Migration[] = []
